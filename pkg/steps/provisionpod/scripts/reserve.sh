# Adds to what the boot script has reserved for the system. Expects: defaults, more_memory, more_cpu, others.
# The file's last line counts, and for each resource the last flag.
booted='--system-reserved=memory=([0-9]+)Ki,cpu=([0-9]+)$'
flags=$(grep -m 1 -E -- "$booted" "$defaults")
[[ $flags =~ $booted ]]
echo "$flags --system-reserved=memory=$((BASH_REMATCH[1] + more_memory))Ki,cpu=$((BASH_REMATCH[2] * 1000 + more_cpu))m$others" >>"$defaults"
