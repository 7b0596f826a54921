# Prints why the endpoint cannot be used, or nothing. It changes nothing. Expects: protocol, name, port.
for pause in 0 1 3; do
  sleep $pause
  if error=$(timeout 10 bash -c ': <>"/dev/$0/$1/$2"' "$protocol" "$name" "$port" 2>&1); then exit 0; fi
done
error=${error%%$'\n'*}
error=${error##*: }
echo "${error:-no answer within 10 s}"
