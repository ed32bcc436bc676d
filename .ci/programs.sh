# Installs the programs that tests need. Source it in the project's root, and call install_environments before the second lane.
PATH=$PATH:/usr/sbin # Debian has the proxies there
install_missing() { # PROGRAM:PACKAGE...
  local pair missing=()
  for pair in "$@"; do
    command -v "${pair%%:*}" > /dev/null || missing+=("${pair#*:}")
  done
  [[ ${#missing[@]} = 0 ]] || { apt-get update -q && apt-get install -y -q "${missing[@]}"; }
}
initdb=(/usr/lib/postgresql/*/bin/initdb) # the server is not on the PATH, and psql comes without it
install_missing python3:python3 curl:curl jq:jq ip:iproute2 pgrep:procps \
  chromium:chromium chromedriver:chromium-driver nginx:nginx-light haproxy:haproxy promtool:prometheus \
  "${initdb[0]}:postgresql" mariadbd:mariadb-server
if ! { command -v npm && node -e 'assert(parseInt(process.versions.node) >= 26)'; } &> /dev/null; then # Debian's Node is too old
  micromamba create -q -y -p "$PWD/target/node" -c conda-forge 'nodejs>=26'
  PATH=$PWD/target/node/bin:$PATH
fi

environments=()
provide() { # VARIABLE PATH_IN_ENVIRONMENT PACKAGE...: plans an install, unless the variable is set
  [[ -z ${!1:-} ]] || return 0
  export "$1=$PWD/target/conda/$1/$2"
  environments+=("$1 ${*:3}")
}
install_environments() {
  local it words
  for it in "${environments[@]}"; do
    read -ra words <<< "$it"
    nice micromamba create -q -y -p "$PWD/target/conda/${words[0]}" -c conda-forge "${words[@]:1}" ||
      { echo "run: cannot install ${words[*]:1}; set ${words[0]} to an installation of your own" >&2; return 1; }
  done
}
provide MESH_TEST_MYSQLD bin/mysqld mysql-server # Debian has only MariaDB
provide MESH_TEST_OLDEST_PYTHON bin python=3.9
provide MESH_TEST_EXACT_PYTHON bin python=3.10 # the oldest for exact kinds
provide MESH_TEST_NEWEST_PYTHON bin python=3.14 'pydantic>=2' requests httpx opentelemetry-sdk pytest aiohttp sqlalchemy anthropic openai
if [[ -z ${MESH_TEST_BUN:-} || -z ${MESH_TEST_DENO:-} ]]; then # those of conda-forge are older
  npm install --silent --no-audit --prefix target/runtimes bun@1.5.0 deno@2.9.10
  programs=$PWD/target/runtimes/node_modules/.bin
  export MESH_TEST_BUN=${MESH_TEST_BUN:-$programs} MESH_TEST_DENO=${MESH_TEST_DENO:-$programs}
fi
