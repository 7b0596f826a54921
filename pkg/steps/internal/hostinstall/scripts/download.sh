# Functions that fill the cache. A file in the cache is named for its SHA-256.
# The expected checksum is downloaded each time and never stored on the host.

die() {
  echo "$*" >&2
  exit 1
}

# wait_all PID... waits for all jobs, also after one has failed.
wait_all() {
  local pid status=0
  for pid; do wait "$pid" || status=1; done
  return $status
}

# curl's --cacert replaces the system's certificates, so it gets both.
trust_ca() {
  curl_ca=()
  [[ $trusted_ca ]] || return 0
  local system bundle=$run_dir/ca-bundle.crt
  printf %s "$trusted_ca" >"$bundle"
  for system in /etc/ssl/certs/ca-certificates.crt /etc/pki/tls/certs/ca-bundle.crt /etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem /etc/ssl/ca-bundle.pem; do
    if [[ -f $system ]]; then
      cat "$system" >>"$bundle"
      break
    fi
  done
  curl_ca=(--cacert "$bundle" --proxy-cacert "$bundle")
}

# download URL FILE. It writes through cat, because curl does not say why a write failed.
download() {
  local backoff error
  for backoff in 0 1 3; do
    sleep $backoff
    rm -rf "$2"
    error=$({
      curl --disable --fail --silent --show-error --location --globoff --proto =https --proto-redir =https \
        --connect-timeout 20 --speed-limit 1024 --speed-time 60 --proxy "$https_proxy" --noproxy "$no_proxy" \
        "${curl_ca[@]}" --url "$1" | cat >"$2"
    } 2>&1) && return
    case $error in *'error: 40'[134]* | *'(60)'* | *'No space left'*) break ;; esac
  done
  rm -f "$2"
  [[ $error != *'No space left'* ]] || die "write ${2%/*}: No space left on device"
  die "download $1: ${error%%$'\n'*}; check the version, and downloadMirror, proxy and trustedCA of the inventory"
}

# listed_sum NAME reads a bare checksum, or the output of sha256sum, which may be clear-signed.
listed_sum() {
  local sum file
  while IFS=$' \t\r' read -r sum file || [[ $sum ]]; do
    sum=${sum#$'\xef\xbb\xbf'}
    if [[ $sum =~ ^[0-9a-fA-F]{64}$ && (-z $file || ${file##*[*/]} == "$1") ]]; then
      echo "${sum,,}"
      return
    fi
  done
}

file_sum() { sha256sum <"$1" | cut -c-64; }

# fetch NAME URL CHECKSUM_URL links $stage/NAME to the verified file.
fetch() {
  local want got file error early=$stage/$1.early
  error=$(download "$3" "$stage/$1.sum" 2>&1) || [[ $error == *'error: 404'* ]] || die "$error"
  if [[ $error ]]; then
    # A remote repository of Artifactory has a checksum only after someone has downloaded the file.
    download "$2" "$early"
    download "$3" "$stage/$1.sum"
  fi
  want=$(listed_sum "${2##*/}" <"$stage/$1.sum")
  [[ $want ]] || die "$3 has no checksum for ${2##*/}; check what the mirror or proxy serves"
  file=$cache_dir/$want
  if [[ -L $file || ! -f $file || $(file_sum "$file") != "$want" ]]; then
    if [[ -f $early ]]; then
      rm -rf "$file"
      mv "$early" "$file"
    else
      download "$2" "$file"
    fi
    got=$(file_sum "$file")
    if [[ $got != "$want" ]]; then
      rm -f "$file"
      die "checksum mismatch for $2: got $got, want $want; check what the mirror or proxy serves"
    fi
  fi
  touch "$file"
  ln -s "$file" "$stage/$1"
}

# containerd's default build needs glibc 2.35; RHEL 9 has 2.34.
containerd_build() {
  if [[ $(getconf GNU_LIBC_VERSION 2>/dev/null) =~ ^glibc\ 2\.([0-9]+) ]] && ((BASH_REMATCH[1] >= 35)); then
    echo containerd
  else
    echo containerd-static
  fi
}

fetch_all() {
  local url name jobs=()
  trust_ca
  mkdir -p "$cache_dir"
  find "$cache_dir" -maxdepth 1 -type f -mtime +30 -delete
  for name in kubeadm kubelet; do
    url=$origin/dl.k8s.io/release/$kubernetes_version/bin/linux/$arch/$name
    fetch $name "$url" "$url.sha256" &
    jobs+=($!)
  done
  url=$origin/github.com/containerd/containerd/releases/download/$containerd_version/$(containerd_build)-${containerd_version#v}-linux-$arch.tar.gz
  fetch containerd "$url" "$url.sha256sum" &
  jobs+=($!)
  url=$origin/github.com/opencontainers/runc/releases/download/$runc_version/runc
  fetch runc "$url.$arch" "$url.sha256sum" &
  jobs+=($!)
  url=$origin/github.com/containernetworking/plugins/releases/download/$cni_version/cni-plugins-linux-$arch-$cni_version.tgz
  fetch cni "$url" "$url.sha256" &
  wait_all "${jobs[@]}" $!
}
