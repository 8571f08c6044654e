# shellcheck shell=bash
# Precedes each command of a page. It redirects the defaults that would lead to an installed server or to another host.

sudo() {
  if [ "$1" = -u ]; then shift 2; fi
  CHASQUI_HOME=root "$@"
}

# Root has no login, so its admin commands use the admin socket.
chasqui() {
  case " $* " in
    *" --data-dir "* | *" init-certs "*) ;;
    *" cluster "* | *" backup create "* | *" --bundle "*) set -- "$@" --data-dir "$CHASQUID_DATA_DIR" ;;
    " admin "*) if [ "$CHASQUI_HOME" = root ]; then set -- "$@" --data-dir "$CHASQUID_DATA_DIR"; fi ;;
  esac
  command chasqui "$@"
}

curl() { command curl --fail --connect-to "::$SITE_HOST:" "$@"; }
