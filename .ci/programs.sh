# shellcheck shell=bash
# Installs the programs that the checks need, from Debian and conda-forge. Scripts source this file in the project's root.
# A program that cannot be installed fails its check, so that no check passes because it was left out.

fail() {
  echo "$*" >&2
  exit 1
}

as_root() {
  if [ "$(id -u)" = 0 ]; then "$@"; else sudo "$@"; fi
}

# Takes pairs of the form PROGRAM_OR_FILE=PACKAGE,PACKAGE, and installs Debian's packages for those that are missing.
need() {
  local pair packages missing=()
  for pair in "$@"; do
    IFS=, read -ra packages <<<"${pair#*=}"
    command -v "${pair%=*}" >/dev/null || [ -e "${pair%=*}" ] || missing+=("${packages[@]}")
  done
  [ ${#missing[@]} != 0 ] || return 0
  as_root apt-get update -q
  as_root env DEBIAN_FRONTEND=noninteractive apt-get install -q -y --no-install-recommends "${missing[@]}"
}

# Installs packages into a folder below target, unless it exists, and puts their programs first on the PATH.
from_conda_forge() {
  local folder=$PWD/target/$1
  if [ ! -e "$folder" ]; then
    command -v micromamba >/dev/null || fail "This check installs ${*:2} from conda-forge. Install micromamba first."
    micromamba create -q -y -p "$folder" -c conda-forge "${@:2}" >&2
  fi
  PATH=$folder/bin:$PATH
}

# Debian's Node.js is too old.
need_node() {
  if [[ $(node --version 2>/dev/null) =~ ^v([0-9]+) ]] && ((BASH_REMATCH[1] >= 26)); then return; fi
  from_conda_forge node 'nodejs>=26'
}

need_spin() {
  need spin=spin gcc=gcc /usr/include/stdio.h=libc6-dev
}

need_test_programs() {
  need_node
  need_spin
  need curl=curl chromium=chromium,fonts-inter chromedriver=chromium-driver kcat=kcat \
    /usr/lib/python3/dist-packages/{kafka=python3-kafka,confluent_kafka=python3-confluent-kafka} \
    /sbin/mkfs.{ext4=e2fsprogs,xfs=xfsprogs,btrfs=btrfs-progs} openssl=openssl
  verification/system-tests/kafka/install >/dev/null
}
