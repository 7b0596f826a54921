# print_type PATH starts no process.
print_type() {
  if [[ -L $1 ]]; then
    printf link
  elif [[ -f $1 ]]; then
    printf file
  elif [[ -d $1 ]]; then
    printf directory
  elif [[ -e $1 ]]; then
    printf special
  else
    printf absent
  fi
}

# describe PATH prints the type, and what must not change: a link's target, or a file's mode, owner and hash.
describe() {
  print_type "$1"
  if [[ -L $1 ]]; then
    printf ' %s' "$(readlink -- "$1")"
  elif [[ -f $1 ]]; then
    printf ' %s %s' "$(stat -c %a:%u:%g -- "$1")" "$(sha256sum <"$1")"
  fi
}

# The output of an SSH command is limited, so print_content prints at most max_content bytes of a file, and room in total.
max_content=$((256 << 10)) room=$((2 << 20))

print_content() {
  local size
  [[ -f $1 && ! -L $1 ]] || return 0
  size=$(stat -c %s -- "$1")
  ((size <= max_content && size <= room)) || return 0
  room=$((room - size))
  printf '\0content '
  base64 --wrap=0 <"$1"
}
