package dev.mesh.cli.client;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * Recovers the program's arguments. The JVM decodes them by the locale, and replaces what does not
 * fit. Without a locale, as in cron and most containers, that is everything beyond ASCII.
 */
public final class Arguments {
  private static final char REPLACED = '\uFFFD';

  private Arguments() {}

  /**
   * Reads damaged arguments again as UTF-8, if the system shows their bytes. File names and
   * commands for the peers may have any bytes, and become {@link RawText}.
   *
   * @throws CliException if another argument is not UTF-8
   */
  public static String[] recover(String[] args) {
    if (RawText.isAscii(String.join("", args))) {
      return args;
    }
    try {
      return recover(args, Files.readAllBytes(Path.of("/proc/self/cmdline")));
    } catch (IOException e) {
      return args; // macOS has no such file, and always decodes arguments as UTF-8
    }
  }

  /**
   * @param commandLine all words of the process, each followed by a zero byte
   */
  static String[] recover(String[] args, byte[] commandLine) {
    String[] words = new String(commandLine, ISO_8859_1).split("\0", -1);
    int first = words.length - 1 - args.length;
    if (first < 0) {
      return args; // the JVM has read the arguments from a file
    }
    String[] whole = args.clone();
    for (int i = 0; i < args.length; i++) {
      if (!RawText.isAscii(args[i]) && mayHaveAnyBytes(args, i)) {
        whole[i] = RawText.of(words[first + i].getBytes(ISO_8859_1));
      } else if (args[i].indexOf(REPLACED) >= 0) {
        whole[i] = decode(words[first + i], args[i]);
      }
    }
    return whole;
  }

  private static boolean mayHaveAnyBytes(String[] args, int index) {
    return switch (args[0]) {
      case "run" -> true;
      case "schedule" ->
          List.of(args).subList(0, index).contains("--")
              || args[index - 1].equals("--workdir")
              || args[index].startsWith("--workdir=");
      default -> false;
    };
  }

  private static String decode(String bytes, String damaged) {
    return InputLine.decode(bytes)
        .orElseThrow(() ->
            CliException.wrongUsage(
                "the argument '%.100s' is not UTF-8; convert it, or pass its bytes in a file"
                    .formatted(damaged)));
  }
}
