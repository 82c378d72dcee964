# Starts an agent on the machine that ssh has reached. See dialSSH for the other side.
# The lines are joined with semicolons and quoted for any login shell, so each is a whole command
# without single quotes, backslashes and exclamation marks.
sudo=
[ "$(id -u)" = 0 ] || sudo="sudo -n"
$sudo true || { echo "the agent needs root: log in as root, or allow sudo without a password" >&2; exit 1; }
rift=$(command -v rift) && sum=$(sha256sum <"$rift")
set -- $SSH_CONNECTION
echo "rift-machine $(uname -sm) ${3:--} ${sum:--}"

# The size is 0 if the installed rift is the same as ours.
read -r size || exit
dir=
clean() { rm -rf "$dir"; }
trap clean EXIT
trap exit HUP INT PIPE TERM

# A directory may be read-only or mounted with noexec, so an empty program is tried in each.
try() { dir=$(mktemp -d "$1/rift-agent.XXXXXX") && rift=$dir/rift && touch "$rift" && chmod 700 "$rift" && "$rift"; }
place() { for parent in "${TMPDIR:-/var/tmp}" /var/tmp /tmp "$HOME"; do try "$parent" 2>/dev/null && return; clean; done; false; }
advice="install this build of rift in the PATH, or set TMPDIR to a writable directory without noexec"
[ "$size" = 0 ] || place || { echo "no program can be run from ${TMPDIR:+$TMPDIR, }/var/tmp, /tmp or $HOME: $advice" >&2; exit 1; }
receive() { timeout 900 head -c "$size" >"$rift" && [ "$(wc -c <"$rift")" = "$size" ]; }
[ "$size" = 0 ] || receive || exit
echo rift-ready

# An agent that was killed could not remove what it made.
$sudo "$rift" agent || $sudo "$rift" sweep >/dev/null
