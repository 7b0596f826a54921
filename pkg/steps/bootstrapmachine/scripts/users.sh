# The module users. The functions see the fields of one user.

# In sudoers the last match wins. This name leaves the owner's files in force, which the reset needs.
sudoers=/etc/sudoers.d/00-guestcluster-users

# delete_user NAME runs during the reset. userdel refuses a user who has processes.
delete_user() {
  local uid
  while uid=$(id -u -- "$1" 2>/dev/null) && ((uid > 0 && SECONDS < 20)); do
    kill -KILL $(grep -lsE "^Uid:\s+$uid\s" /proc/[0-9]*/status | cut -d/ -f3) 2>/dev/null
    userdel -- "$1" || sleep 0.2
  done
}

user_exists() { getent passwd -- "$name" >/dev/null; }

resolve_home() {
  if user_exists; then
    home=$(getent passwd -- "$name" | cut -d: -f6)
  elif [[ -z $home ]]; then
    home=$(useradd -D | sed -n 's/^HOME=//p')/$name
  fi
}

# record_user precedes write_files, which may create the home directory.
record_user() {
  resolve_home
  if ! user_exists; then
    add_files /etc/shadow- # userdel leaves the password hash in this backup
    [[ ! -d /var/mail ]] || exists "/var/mail/$name" || add_files "/var/mail/$name"
    if ! exists "$home"; then
      add_directory "${home%/*}"
      add_entry tree "$home"
    fi
  fi
  [[ -z $keys ]] || add_files "$home/.ssh/authorized_keys"
}

create_user() {
  local group gid
  for group in ${groups//,/ } $primary_group; do
    if getent group -- "$group" >/dev/null; then continue; fi
    on_reset groupdel -- "$group"
    groupadd -- "$group"
  done
  # userdel also deletes a primary group of the user's name that existed before.
  if gid=$(getent group -- "$name" | cut -d: -f3); then
    on_reset groupadd --force --gid "$gid" -- "$name"
  fi
  on_reset bash -c "$(declare -f delete_user); delete_user \"\$0\"" "$name"
  mkdir -p -- "${home%/*}/"
  useradd --create-home --home-dir "$home" ${gecos:+--comment "$gecos"} ${shell:+--shell "$shell"} \
    ${primary_group:+--gid "$primary_group"} ${groups:+--groups "$groups"} -- "$name"
  if [[ $hash ]]; then
    [[ $locked == false ]] || hash=!$hash
    printf '%s:%s\n' "$name" "$hash" | chpasswd --encrypted
  fi
  [[ $inactive == false ]] || usermod --expiredate 1 -- "$name"
}

grant_sudo() {
  local rules
  rules=$(sed "/./s/^/$name /" <<<"$sudo")
  # A syntax error can disable sudo, and with it the reset.
  if have visudo && ! visudo -cqf - <<<"$rules"; then fail "users: sudo of $name is not valid sudoers syntax"; fi
  if [[ -f $sudoers ]]; then rules=$(<"$sudoers")$'\n'$rules; fi
  put_file "$sudoers" 440 <<<"$rules"
  if [[ -f /etc/sudoers ]] && ! grep -qE '^\s*[#@]includedir\s+/etc/sudoers\.d' /etc/sudoers; then
    track /etc/sudoers
    printf '\n#include %s\n' "$sudoers" >>/etc/sudoers
  fi
}

authorize_keys() {
  local file=$home/.ssh/authorized_keys ownership key
  ownership=(--owner "$name" --group "$(id -g -- "$name")")
  [[ ! -L $home/.ssh && ! -L $file ]] || fail "users: $file or its directory is a symbolic link; add the keys in a command"
  [[ -d $home/.ssh ]] || install -d -m 700 "${ownership[@]}" -- "$home/.ssh"
  [[ -e $file ]] || install -m 600 "${ownership[@]}" -- /dev/null "$file"
  [[ -z $(tail -c 1 -- "$file") ]] || echo >>"$file"
  # A second copy of the owner's line would stay valid when the owner deletes the first.
  while IFS= read -r key; do
    grep -qxF -- "$key" "$file" || printf '%s\n' "$key" >>"$file"
  done <<<"$keys"
  relabel "$home/.ssh" "$file"
}

apply_user() {
  resolve_home
  if user_exists; then
    warn "user $name exists; only sudo and ssh_authorized_keys apply to it"
  else
    create_user
  fi
  [[ -z $sudo ]] || grant_sudo
  [[ -z $keys ]] || authorize_keys
}
