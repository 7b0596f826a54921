# One operation of bootstrap.Files. Expects: operation, file, data, absent, present.
case $operation in
read)
  exists "$file" || exit "$absent"
  cat -- "$file"
  ;;
remove) remove_trees "$file" ;;
create | write)
  if [[ $operation == create ]] && exists "$file"; then exit "$present"; fi
  umask 077
  new=${file%/*}/.${file##*/}.new
  mkdir -p -- "${file%/*}"
  printf %s "$data" >"$new"
  sync -- "$new"
  mv -fT -- "$new" "$file"
  sync -- "${file%/*}"
  ;;
esac
