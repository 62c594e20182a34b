#!/bin/bash
# The image's health check: blumfeld-health [URL...]. It does what `blum container health` does, without starting Node
# every few seconds. Only the first check asks blum for the address of this container's page.
if [ $# = 0 ]; then
  # The containers of a pod share /dev/shm and their host name, but their first processes have started at other times.
  read -r process < /proc/1/stat
  read -r -a fields <<< "${process##*) }"
  remembered=/dev/shm/blumfeld-health-$HOSTNAME-$UID-$BLUM_SERVICE-${fields[19]}
  if ! read -r url 2> /dev/null < "$remembered"; then
    url=$(blum container health --print-url) || exit 1
    # Without a writable /dev/shm, each check asks again.
    echo "$url" 2> /dev/null > "$remembered"
  fi
  set -- "$url"
fi

fail() {
  echo "$url is not ready: $1"
  exit 1
}

for url; do
  if [[ $url =~ ^http://([^/:]+):([0-9]+)(/.*)$ ]]; then
    host=${BASH_REMATCH[1]} port=${BASH_REMATCH[2]} path=${BASH_REMATCH[3]}
    { exec 3<> "/dev/tcp/$host/$port"; } 2> /dev/null || fail "nothing listens there"
    printf 'GET %s HTTP/1.1\r\nHost: %s:%s\r\nConnection: close\r\n\r\n' "$path" "$host" "$port" >&3
    read -r -t 5 _ status reason <&3 || fail "it did not respond within 5 s"
    # The rest says why, and a connection that is closed unread would be reset.
    read -r -t 1 -d '' response <&3
    exec 3<&-
    [[ $status = 2* ]] || fail "$status ${reason%$'\r'}: ${response#*$'\r\n\r\n'}"
  else
    # A health check carries no secret, and a certificate rarely names the loopback address.
    curl --silent --show-error --fail --insecure --noproxy '*' --max-time 5 --output /dev/null "$url" || exit 1
  fi
done
echo ok
