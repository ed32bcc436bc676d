# The script of dev.mesh.process.Watchdog. It arrives on standard input, and so do the requests:
#
#   watch TARGET, forget TARGET   no answer
#   TERM TARGET, KILL TARGET      sends the signal; answers y if a process got it, else n
#   0 TARGET                      answers y if a process is left, else n
#
# A target is PID:GRACE:MARK. Without MARK, it is the process group PID. With MARK, it is the
# processes of the JVM's session that have MARK in their environment. PID is empty while the
# command starts. When the JVM has ended, each watched target gets TERM, and after GRACE seconds KILL.

# Prints the session of a process, on Linux.
session_of() {
  read -r stat <"/proc/$1/stat" && set -- ${stat##*) } && echo "$4"
}

# Prints the given processes and their descendants.
family() {
  for member; do
    echo "$member"
    family $(cat /proc/"$member"/task/*/children || pgrep -P "$member")
  done
}

# Sets pid, grace and mark. Fails for ids with which kill would reach other processes.
parse() {
  pid=${1%%:*} mark=${1##*:} grace=${1#*:}
  grace=${grace%:*}
  case $pid in
    '') [ -n "$mark" ] ;;
    0* | 1 | *[!0-9]* | "$$" | "$PPID") false ;;
  esac
}

signal() {
  if [ -z "$mark" ]; then
    kill -"$1" "-$pid"
  else
    # A process shows no environment while it loads a program, so look twice.
    signal_marked "$1" || { sleep 0.02; signal_marked "$1"; }
  fi
}

signal_marked() {
  found=false
  for file in $(grep -lF -e "$mark" /proc/[0-9]*/environ); do
    member=${file#/proc/}
    member=${member%/environ}
    if [ -z "$pid" ] || [ "$(session_of "$member")" = "$session" ]; then
      kill -"$1" "$member" && found=true
    fi
  done
  $found
}

stop() {
  members=$(family $pid)
  signal TERM || kill -TERM $members
  sleep "$grace"
  members=$(family $members)
  signal KILL
  kill -KILL $members
}

main() {
  # A signal to all processes of a service must not end the watchdog before the JVM.
  trap '' HUP INT QUIT TERM TSTP PIPE
  session=$(session_of "$PPID")
  watched=' '
  echo y
  while read -r request target; do
    case $request in
      watch) watched="$watched$target " ;;
      forget)
        case $watched in
          *" $target "*) watched="${watched%% "$target" *} ${watched#* "$target" }" ;;
        esac
        ;;
      *) if parse "$target" && signal "$request"; then echo y; else echo n; fi ;;
    esac
  done
  for target in $watched; do
    parse "$target" && stop &
  done
  exit
}

main
