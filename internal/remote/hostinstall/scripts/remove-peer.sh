# Undoes what the installation did for one peer. Expects: address, subnet.

routes=/etc/guestcluster/routes
if [[ -f $routes ]]; then
  sed -i "\\| $subnet |d" "$routes"
  sync "$routes" "${routes%/*}"
  ip route flush exact "$subnet" via "$address"
fi

# The journal has only the rules that the host's owner did not have already.
for file in "$journal_dir"/*.entry; do
  if read_entry "$file" && [[ ${entry[0]} == command && ${entry[-1]} == "--remove-source=$address" ]]; then
    remove=("${entry[@]:1}")
    if "${remove[@]/#--remove-/--query-}"; then "${remove[@]}"; fi
  fi
done
