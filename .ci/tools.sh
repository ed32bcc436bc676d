# Installs packages of Python and Node into the folder $tools, once for each list of versions. It needs npm, and micromamba or python3.
install_python() {
  if command -v micromamba > /dev/null; then
    micromamba create -q -y -p "$tools/python" -c conda-forge python=3.11 "$@"
  else
    python3 -m venv "$tools/python" && "$tools/python/bin/pip" install -q "$@"
  fi
}

install_node() {
  npm install --silent --no-audit --no-fund --ignore-scripts --prefix "$tools/node" "$@"
}

install_missing() { # python|node PACKAGE...
  local folder=$tools/$1
  [[ -f $folder/versions && $(< "$folder/versions") == "$*" ]] && return
  rm -rf "$folder"
  mkdir -p "$tools"
  "install_$1" "${@:2}" || { echo "${0##*/}: cannot install ${*:2}" >&2; exit 1; }
  echo "$*" > "$folder/versions"
}
