#!/bin/sh
# Installs or upgrades DGate @VERSION@ from its tarball, without root. "sh install.sh --help" shows how.

{ # The shell reads up to the closing brace first, so a truncated copy runs nothing.
set -eu
umask 022
unset CDPATH TAR_OPTIONS

version=@VERSION@
programs='dgate dgate-cli dgate-runtime dgate-server'
usage='usage: sh install.sh [--prefix FOLDER] [SOURCE]

  SOURCE             the URL or folder that has the tarball and SHA256SUMS; default: the folder of this script
  --prefix FOLDER    the programs get links in FOLDER/bin; default: ~/.local'

say() { printf '%s\n' "$*"; }
fail() { say "install.sh: $*" >&2; exit 1; }
usage_error() { printf 'install.sh: %s\n%s\n' "$*" "$usage" >&2; exit 2; }

parse_arguments() {
    prefix=${HOME:+$HOME/.local}
    from=
    while [ $# -gt 0 ]; do
        case $1 in
        -h | --help) say "$usage"; exit ;;
        --prefix) prefix=${2:-}; [ $# = 1 ] || shift ;;
        --prefix=*) prefix=${1#*=} ;;
        -* | '') usage_error "unknown argument '$1'" ;;
        *) [ -z "$from" ] || usage_error "'$1' is a second source"; from=$1 ;;
        esac
        shift
    done
    case $prefix in
    '' | -*) usage_error "name a folder with --prefix" ;;
    \~*) usage_error "the shell has not expanded '$prefix': write \$HOME in place of ~" ;;
    esac
    if [ -z "$from" ]; then
        case $0 in
        *.sh) from=$(dirname "$0") ;;
        *) usage_error "name the source, as in: sh -s -- URL" ;;
        esac
    fi
}

check_system() {
    case $(uname -sm) in
    'Linux x86_64') name=dgate-$version-linux-amd64 ;;
    'Linux aarch64') name=dgate-$version-linux-arm64 ;;
    *) fail "there is no tarball for $(uname -sm): use Linux on x86-64 or arm64, such as a container or virtual machine" ;;
    esac
    tools='tar gzip sha256sum mktemp'
    case $from in
    https://*) tools="$tools curl" protocols=https ;;
    http://*) tools="$tools curl" protocols=http,https; say "install.sh: warning: without HTTPS, the checksums can be forged too" >&2 ;;
    *) protocols=; [ -d "$from" ] || fail "$from is neither a folder nor an HTTP or HTTPS URL" ;;
    esac
    for tool in $tools; do
        command -v "$tool" >/dev/null || fail "$tool is missing: install it"
    done
}

check_prefix() {
    [ "$prefix" != "${HOME:-}/.local" ] || [ "$(id -u)" != 0 ] || [ -z "$(find -H "${HOME:-}" -prune ! -user 0 2>/dev/null)" ] ||
        fail "$HOME belongs to another user: run this without sudo, or choose another --prefix"
    mkdir -p "$prefix" || fail "cannot write to $prefix: choose another --prefix"
    prefix=$(cd "$prefix" && pwd)
    bin=${prefix%/}/bin
    releases=${prefix%/}/lib/dgate-releases
    for program in $programs; do
        [ -e "$bin/$program" ] || [ -L "$bin/$program" ] || continue
        [ "$(readlink "$bin/$program")" = "$releases/current/bin/$program" ] ||
            fail "$bin/$program belongs to another installation: uninstall that, or choose another --prefix"
    done
}

# Each installation gets a new folder, because a running server loads libraries from its own. /tmp may be noexec.
make_folder() {
    { mkdir -p "$bin" "$releases" && [ -w "$bin" ] && folder=$(mktemp -d "$releases/$version.XXXXXX"); } ||
        fail "cannot write to $prefix: choose another --prefix"
    trap '[ "$(readlink "$releases/current")" = "${folder##*/}/$name" ] || rm -rf "$folder"' EXIT
    trap 'exit 1' HUP INT PIPE TERM
}

fetch() { # FILE
    # The curl of Snap cannot write to hidden folders, so cat writes the file. ~/.curlrc could add text to it.
    if [ -z "$protocols" ]; then
        cat "$from/$1" || : >"$folder/failed"
    else
        curl --disable --fail --silent --show-error --location --globoff --proto "=$protocols" --connect-timeout 30 --speed-time 60 \
            "${from%/}/$1" || : >"$folder/failed"
    fi | cat >"$folder/$1" || fail "cannot write to $releases"
    [ ! -e "$folder/failed" ] || fail "cannot get $1; nothing was installed"
}

unpack_verified() {
    tarball=$name.tar.gz
    fetch SHA256SUMS
    expected=$(sed -n "s/^\([0-9a-f]\{64\}\)  $tarball\$/\1/p" "$folder/SHA256SUMS")
    [ -n "$expected" ] || fail "SHA256SUMS does not list $tarball: use the install.sh of that release"
    say "Getting $tarball"
    fetch "$tarball"
    [ "$(sha256sum <"$folder/$tarball")" = "$expected  -" ] ||
        fail "$tarball does not match its checksum, so it is incomplete or altered; nothing was installed"
    (cd "$folder" && tar -xozf "$tarball" && rm "$tarball" SHA256SUMS) || fail "cannot unpack $tarball; nothing was installed"
    for program in $programs; do
        "$folder/$name/bin/$program" --version >/dev/null || fail "the new $program does not run in $releases; nothing was installed"
    done
}

activate() {
    previous=$(readlink "$releases/current") || previous=
    for program in $programs; do
        [ -L "$bin/$program" ] || ln -s "$releases/current/bin/$program" "$bin/$program"
    done
    if diff -rq "$releases/current/" "$folder/$name" >/dev/null 2>&1; then
        say "DGate $version is already installed in $bin."
        return
    fi
    chmod 755 "$folder"
    ln -s "${folder##*/}/$name" "$folder/current"
    mv -f "$folder/current" "$releases/" # one rename switches all programs
    say "Installed DGate $version in $bin."
    [ -n "$previous" ] || return 0
    say "To upgrade a running server, send it SIGUSR2; if it is older than 0.3.0, stop and start it. Once it logs \"upgraded from\" or has restarted, and \"dgate version\" shows the new server, you can delete $releases/${previous%/*}."
}

parse_arguments "$@"
check_system
check_prefix
make_folder
unpack_verified
activate
[ "$(command -v dgate)" = "$bin/dgate" ] || say "Put that folder first in your PATH: export PATH=\"$bin:\$PATH\""
}
