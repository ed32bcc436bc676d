package dev.mesh.process;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.mesh.protocols.Bytes;
import java.io.IOException;
import java.io.OutputStream;
import java.util.List;
import java.util.Map;

/**
 * The script with which a shell prepares a {@link Command}, and then becomes that command. The
 * shell reads the script from its standard input, so the command cannot start before the watchdog
 * knows it. The first byte of the standard output says whether the command starts.
 *
 * <p>The caller's text appears only in single quotes, where no byte but the quote has a meaning.
 * The script is one compound command, so a script that was cut short runs nothing.
 */
final class StartScript {
  private static final String PIN_PROGRAM =
      """
      case $1 in /*) ;; */*) mesh_file=$PWD/$1; shift; set -- "$mesh_file" "$@" ;; esac
      mesh_rest=$PATH: mesh_path=
      while [ -n "$mesh_rest" ]; do
        mesh_entry=${mesh_rest%%:*} mesh_rest=${mesh_rest#*:}
        case $mesh_entry in /*) ;; *) mesh_entry=$PWD/$mesh_entry ;; esac
        case $mesh_entry in *:*) mesh_entry=/dev/null ;; esac
        mesh_path=$mesh_path:$mesh_entry
      done
      PATH=${mesh_path#:}
      """;

  /** Answers r (runs), x (not executable) or p (no program). */
  private static final String RUN =
      """
      mesh_answer=p
      case $1 in */*) mesh_rest=: ;; *) mesh_rest=$PATH: ;; esac
      while [ -n "$mesh_rest" ]; do
        mesh_entry=${mesh_rest%%:*} mesh_rest=${mesh_rest#*:}
        mesh_file=${mesh_entry:+$mesh_entry/}$1
        [ -e "$mesh_file" ] || continue
        mesh_answer=x
        if [ -f "$mesh_file" ] && [ -x "$mesh_file" ]; then mesh_answer=r; break; fi
      done
      printf $mesh_answer
      [ $mesh_answer = r ] || exit
      """;

  private final Command command;

  StartScript(Command command) {
    this.command = command;
  }

  /** Returns the shell. It always gets {@code PATH}, in order to find the program. */
  ProcessBuilder shell() {
    ProcessBuilder shell = new ProcessBuilder(Programs.inNewSession(List.of(Programs.SHELL)));
    shell.environment().keySet().removeIf(it -> !it.equals("PATH") && !inherits(it));
    return shell;
  }

  private boolean inherits(String name) {
    return command.inherited().contains(name);
  }

  /**
   * Lets the shell start the command. If a signal ends the shell first, this method returns, and
   * the exit code tells of the signal.
   */
  void run(Process shell) throws IOException {
    try (OutputStream input = shell.getOutputStream()) {
      input.write(text().getBytes(ISO_8859_1));
    } catch (IOException e) {
      return;
    }
    int answer = shell.getInputStream().read();
    switch (answer) {
      case 'f' -> throw CannotRunException.noFolder(command.folder().orElseThrow().asUtf8());
      case 'p' -> throw CannotRunException.noProgram(command.words().get(0).asUtf8());
      case 'x' -> throw CannotRunException.notExecutable(command.words().get(0).asUtf8());
      default -> {}
    }
  }

  /** Returns the script, with one character for each byte. */
  String text() {
    StringBuilder script = new StringBuilder("{\nset --");
    command.words().forEach(word -> script.append(' ').append(quote(word)));
    script.append('\n');
    if (!inherits("PATH")) {
      script.append("mesh_path=$PATH; unset PATH; PATH=$mesh_path\n");
    }
    if (command.folder().isPresent()) {
      script.append(command.isProgramPinned() ? PIN_PROGRAM : "");
      script.append("cd -P ").append(quote(command.folder().get()));
      script.append(" || { printf f; exit; }\nunset OLDPWD\n");
    } else if (!inherits("PWD")) {
      script.append("unset PWD\n");
    }
    for (Map.Entry<String, Bytes> it : command.variables().entrySet()) {
      script.append("export ").append(it.getKey()).append('=').append(quote(it.getValue()));
      script.append('\n');
    }
    return script + RUN + "exec " + oddVariables() + "\"$@\" </dev/null\n}\n";
  }

  /** Passes inherited variables such as {@code a.b} through {@code env}; a shell may drop them. */
  private String oddVariables() {
    StringBuilder words = new StringBuilder();
    for (String name : command.inherited()) {
      if (!Command.isVariableName(name) && System.getenv(name) != null) {
        words.append(quote(Bytes.utf8(name + "=" + System.getenv(name)))).append(' ');
      }
    }
    return words.isEmpty() ? "" : "/usr/bin/env " + words;
  }

  private static String quote(Bytes word) {
    return "'" + new String(word.toArray(), ISO_8859_1).replace("'", "'\\''") + "'";
  }
}
