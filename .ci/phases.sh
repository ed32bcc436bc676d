# Times the phases of a script, and prints them with the slowest suites when the script ends. Source it in the project's root.
mkdir -p target
phases=$PWD/target/phases.txt
: > "$phases"

clock() { # SECONDS TEXT
  printf '%3d:%02d  %s\n' $(($1 / 60)) $(($1 % 60)) "$2"
}

phase() { # NAME COMMAND...
  local start=$SECONDS status=0 failure=
  echo "=== $1"
  "${@:2}" || { status=$? failure=': FAILED'; }
  clock $((SECONDS - start)) "$1$failure" | tee -a "$phases"
  return "$status"
}

print_times() {
  local seconds suite
  echo '=== the slowest suites; Maven has printed all others'
  find . -name node_modules -prune -o -path '*/target/*-reports/*.txt' -exec \
    sed -nE 's/,//g; s/^Tests run.* Time elapsed: ([0-9]+).* -- in (.*)/\1 \2/p' {} + |
    sort -rn | sed -n 1,20p | while read -r seconds suite; do clock "$seconds" "$suite"; done
  echo '=== the phases'
  cat "$phases"
  clock "$SECONDS" 'in all'
}
trap print_times EXIT
