# shellcheck shell=bash
# Defines what the checks of .ci/run do. The check "chaos-core-only" is the function check_chaos_core_only, and a check
# without a function runs the tests that have its name as a tag. In a check, the first command that fails ends the check.
source .ci/programs.sh

# .ci/run sets these: the folder in which checks leave their results for the summary, and the seed of the commit.
: "${results:?}" "${TIDEMARK_SEED:?}"
module_list=$(.ci/modules)
mapfile -t modules <<<"$module_list"

# Warnings and a wrong format fail each build, and the tests verify bytecode. The examples have no parent POM, and
# therefore no profile "strict", so they need the compiler plugin's own switch.
export TIDEMARK_STRICT=true MAVEN_OPTS="-Dmaven.compiler.failOnWarning=true ${MAVEN_OPTS-}"

# With this option, Maven goes on to the next module after a failed test. The check of the reports then fails instead.
run_all_tests=-Dmaven.test.failure.ignore=true

### Static checks

check_links() { .ci/links . || fail "Correct these links, whose file or heading does not exist."; }
check_safe_versions() { mvn -B -q enforcer:enforce; }
check_lint_new() { .ci/lint-new; }

check_javascript() {
  need_node
  .ci/javascript || fail "Correct these findings. To format the scripts, run '.ci/javascript --write'."
}

check_manifests() {
  need_node
  distribution/kubernetes/check
}

check_site() {
  need_node
  distribution/site/run build
}

check_format() { mvn -B -q --fail-at-end spotless:check; }

# Maven's option -q would also hide the warnings that fail these two builds.
check_compile() { mvn -B --fail-at-end --no-transfer-progress -DskipTests package | sed '/^\[INFO\]/d'; }

# Runs Error Prone and NullAway on the published Java modules.
check_lint() {
  local module java_modules=
  for module in $(.ci/modules --published); do [ ! -d "$module/src/main/java" ] || java_modules+=,$module; done
  mvn -B --fail-at-end --no-transfer-progress -Plint -Dspotless.check.skip=true -pl "${java_modules#,}" compile | sed '/^\[INFO\]/d'
}

### The promises of compatibility

check_api() { .ci/api; }
check_upgrade() { .ci/upgrade; }

### The README's commands

# The demo is built as a user builds it, without the strict profile.
check_readme_demo() {
  local command
  command=$(readme_command demo)
  make_fresh_clone
  in_fresh_clone "unset TIDEMARK_STRICT MAVEN_OPTS; $command"
}

check_readme_tests() {
  local command code=0 copies=$PWD/target/fresh-clone
  command=$(readme_command test)
  make_fresh_clone
  MAVEN_OPTS="$run_all_tests $MAVEN_OPTS" in_fresh_clone "$command" || code=$?
  rm -rf "$copies" && mkdir -p "$copies"
  (cd "$work/fresh clone" && find . -type d \( -name surefire-reports -o -name multi-jvm \) -exec cp -r --parents -t "$copies" {} +)
  verify_reports "$code" "$copies" plain "${modules[@]}"
}

# The first line of the README's block that is marked with <!-- demo --> or <!-- test -->.
readme_command() {
  awk -v mark="<!-- $1 -->" 'index($0, mark) {marked = 1} marked && fenced && /^```/ {exit}
    marked && fenced {print; exit} marked && /^```/ {fenced = 1}' README.md | grep . ||
    fail "README.md marks no command with <!-- $1 -->"
}

# The clone's environment is unlike ours on purpose: without root, in a path with a space, with a strict umask, and in a
# locale that has other digits.
make_fresh_clone() {
  work=$(mktemp -d)
  trap 'rm -rf "$work"' EXIT
  git clone -q . "$work/fresh clone"
  need /usr/share/i18n/locales/ar_EG=locales
  localedef -i ar_EG -f UTF-8 "$work/ar_EG.UTF-8"
  as_user=()
  if [ "$(id -u)" = 0 ]; then
    id tidemark-ci >/dev/null 2>&1 || useradd --create-home tidemark-ci
    chown -R tidemark-ci: "$work"
    as_user=(runuser -u tidemark-ci --)
  fi
}

in_fresh_clone() {
  (cd "$work/fresh clone" && "${as_user[@]}" env LOCPATH="$work" LC_ALL=ar_EG.UTF-8 bash -exc "umask 077; $1")
}

### Simulations, faults and benchmarks

# Simulates all profiles, once on each core. SimulationProfile declares how many seeds each profile gets.
# A violation prints the commands that reproduce it.
check_seeds() {
  local first_seeds=("$TIDEMARK_SEED" "$((TIDEMARK_SEED + 1000000))")
  echo "simulating all profiles from the seeds ${first_seeds[*]}"
  bin/tidemark simulate --help >/dev/null
  printf '%s\n' "${first_seeds[@]}" |
    xargs -n 1 -P 2 bin/tidemark simulate --all-profiles | grep -Ev '^ +[0-9]+ [^ ]+$' | tail -n 300
}

# Nodes with only the core meet each lasting fault once. The limit for a stall is below the 25 s of Akka's membership.
check_chaos_core_only() {
  tidemark chaos --seed "$TIDEMARK_SEED" --core-only --faults broken-link,one-way-link,dead-node --seconds 1 --max-stall 20000
}

# Damages the files of three nodes under load, which must repair them. Without options, this command takes five minutes.
check_damage() {
  tidemark chaos damage --seed "$TIDEMARK_SEED" --seconds 20 --every 5 --node-option=-Xms64m --node-option=-Xmx256m \
    --node-option=-XX:+UseSerialGC --node-option=-XX:TieredStopAtLevel=1
}

check_chaos() { tidemark chaos --seed "$TIDEMARK_SEED" --seconds 30 --recovery 180; }
check_scale() { tidemark bench scale --rolling-restart; }
check_budget() { tidemark bench budget; }

tidemark() { bin/tidemark "$@" 2>&1 | tail -n 300; }

### What is distributed

# Builds a release, and tests the examples and the command line against it.
check_package() {
  local code=0
  build_release
  .ci/seaweedfs .ci/check-release target/release || code=$?
  verify_reports "$code" . examples examples/* verification/system-tests/applications/*
}

check_examples_on_tested_versions() {
  build_release
  .ci/check-release target/release akka versions
}

# The image has no base, so no registry is needed.
build_release() {
  need_test_programs
  rm -rf target/release
  RELEASE_BASE_IMAGE=scratch .ci/release target/release akka
}

check_pekko() {
  local edition code failed=0
  need_test_programs
  for edition in pekko2 pekko; do
    code=0
    distribution/pekko/check "$edition" || code=$?
    verify_reports "$code" "target/$edition" none "${modules[@]}" || failed=$?
  done
  return "$failed"
}

check_charts() {
  local chart
  rm -rf target/charts && mkdir -p target/charts
  verification/benchmarks/run charts target/charts
  for chart in target/charts/*.svg docs/images/chart-*.svg; do
    cmp "target/charts/${chart##*/}" "docs/images/${chart##*/}" || fail "run 'verification/benchmarks/run charts'"
  done
}

# Only the program is taken out of Debian's package, because installing the package would also start a server.
check_alerts() {
  need curl=curl
  rm -rf target/prometheus && mkdir -p target/prometheus
  (cd target/prometheus && as_root apt-get update -q && as_root apt-get download -q prometheus && dpkg -x prometheus_*.deb .) >/dev/null
  distribution/prometheus/check target/prometheus/usr/bin/promtool
}

check_kubernetes_stand_ins() { run_on_kubernetes stand-ins; }
check_kubernetes_failures() { run_on_kubernetes failures; }
check_kubernetes_procedures() { run_on_kubernetes procedures; }
check_kubernetes_scaling() { run_on_kubernetes scaling; }
# In both groups of scenarios, a healthy node looks as if it had failed.
check_kubernetes_false_alarms() { run_on_kubernetes sidecars slow-start; }

# Runs scenarios on a real Kubernetes cluster. The first such check also builds the images, in about three minutes.
run_on_kubernetes() {
  need buildah=buildah curl=curl openssl=openssl python3=python3 pgrep=procps /sbin/ip=iproute2 /usr/sbin/nft=nftables
  [ -e target/kubernetes/programs/installed ] || as_root apt-get update -q >/dev/null
  as_root env PATH="$PATH:/usr/sbin:/sbin" verification/kubernetes/run "$@"
}

### Tagged tests

# These three run the long tests that have no tag of a subject. With -Plong, machines also tests the oldest Jackson.
check_long_core() { run_tests long '^(foundation/|[^/]*$)'; }
check_long_extensions() { run_tests long '^extensions/' -Plong; }
check_long_system() { run_tests long '^(distribution|verification)/'; }

# Runs the tests with a tag. Takes the tag, a pattern for the folders of their modules, and Maven's options.
run_tests() {
  local tag=$1 projects sources late code=0 options=(-Dgroups="$1" "${@:3}") store=()
  mapfile -t projects < <(grep -E "$2" <<<"$module_list")
  sources=$(.ci/reports sources "$tag" "${projects[@]}")
  [ -n "$sources" ] || fail "No test has the tag $tag."
  [ "$tag" != long ] || options+=(-DexcludedGroups="$(subject_tags | paste -sd,)")
  case $tag in
    source-rules | formats | multi-jvm | planted-bugs) ;;
    models) need_spin ;;
    *) need_test_programs && store=(.ci/seaweedfs) ;;
  esac
  case $tag in
    # HostsTest runs a JDK for Windows under Wine. Debian has no sbt, and its Gradle is too old.
    hosts) need wine=wine,wine64 ;;
    build-tools | tested-versions) from_conda_forge sbt-and-gradle --no-deps 'sbt>=1.12,<2' 'gradle>=9,<10' ;;
  esac
  rm -rf "${modules[@]/%//target/surefire-reports}"

  # Some tests mount a small file system.
  [ "$(id -u)" = 0 ] || export TIDEMARK_TEST_SUDO=true
  # These tests fill the cores, so at most two modules run at a time.
  local maven=("${store[@]}" mvn -B -T2 verify "${options[@]}" "$run_all_tests" -Dspotless.check.skip=true
    -pl "$(sed -E 's|/src/test/.*||' <<<"$sources" | uniq | paste -sd,)" -am -Dsurefire.failIfNoSpecifiedTests=false)
  "${maven[@]}" -Dtest="$(sed -E 's|.*/src/test/[^/]*/||; s|\.[a-z]+$||' <<<"$sources" | paste -sd,)" || code=$?

  late=$(.ci/reports late-starts . "${projects[@]}")
  if [ -n "$late" ] && [ "$code" = 0 ]; then
    .ci/reports explain . "${projects[@]}"
    echo "$late" >>"$results/repeated"
    "${maven[@]}" -Dtest="$(tr . / <<<"$late" | paste -sd,)" || code=$?
  fi
  verify_reports "$code" . "$tag" "${projects[@]}"
}

# Prints the tags that divide the long tests by their subject.
subject_tags() {
  git grep --untracked -ohP '^ *@Tag\("\K[^"]+' -- '*/src/test/*' | grep -vx long | sort -u
}

# Fails if the build or one of its tests has failed, or if a test did not run, and keeps the results for the summary.
# Takes the build's exit code, and the arguments of ".ci/reports check".
verify_reports() {
  local code=$1 kind=$3
  # A build that has failed leaves tests out, and listing them would hide the cause.
  [ "$code" = 0 ] || kind=none
  .ci/reports explain "$2" "${@:4}" >>"$results/failures"
  .ci/reports check "$2" "$kind" "${@:4}" | tee -a "$results/tests"
  return "$code"
}
