package dev.mesh.limits;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/** A row of {@code limits.md}, with its first two cells. */
record Row(String what, String bound) {
  static final Path PROJECT = Path.of("..", "..").toAbsolutePath().normalize();

  private static final Set<String> SECTIONS = Set.of("## Tasks", "## Handlers and workers");
  private static final Pattern NUMBER =
      Pattern.compile("(-?\\d+(?:,\\d{3})*)( KiB| MiB| ms| s\\b| hour| day)?");

  /** Reads the rows about tasks, handlers and workers. */
  static List<Row> readAll() {
    List<Row> rows = new ArrayList<>();
    String section = "";
    for (String line : read(PROJECT.resolve("runtime/docs/reference/limits.md")).lines().toList()) {
      section = line.startsWith("## ") ? line : section;
      if (SECTIONS.contains(section) && line.startsWith("| ") && !line.startsWith("| What |")) {
        String[] cells = line.replaceAll("\\[([^]]*)]\\([^)]*\\)", "$1").split("\\|", -1);
        rows.add(new Row(cells[1].strip(), cells[2].strip()));
      }
    }
    return rows;
  }

  static String read(Path file) {
    try {
      return Files.readString(file);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns a number of the bound by its position. Sizes are in bytes. */
  int number(int index) {
    return Math.toIntExact(value(index));
  }

  /** Returns a duration of the bound by its position among the numbers. */
  long millis(int index) {
    return value(index);
  }

  private long value(int index) {
    MatchResult match = NUMBER.matcher(bound).results().toList().get(index);
    long unit =
        switch (String.valueOf(match.group(2))) {
          case " KiB" -> 1 << 10;
          case " MiB" -> 1 << 20;
          case " s" -> 1_000;
          case " hour" -> 3_600_000;
          case " day" -> 86_400_000;
          default -> 1;
        };
    return unit * Long.parseLong(match.group(1).replace(",", ""));
  }
}
