#!/bin/sh
# The image's entry point. Its arguments are a program of the image, such as bash or kafka-topics, or a command of blum.
# Linux drops a signal for process 1 while that has no handler, so a stop in the first moment would be lost.
if [ $$ = 1 ]; then exec tini -- "$0" "$@"; fi
case "${1-}" in
  "") exec blum container run ;;
  # `test` is both.
  test | -*) exec blum "$@" ;;
esac
# `start` is also the command of Debezium's images.
if [ "$*" = start ] && [ -n "${ZOOKEEPER_CONNECT-}${NODE_ROLE-}${CONFIG_STORAGE_TOPIC-}" ]; then exec blum container run; fi
if command -v "$1" > /dev/null; then exec "$@"; fi
exec blum "$@"
