package dev.mesh.cli.run;

import dev.mesh.cli.client.RawText;
import dev.mesh.cli.run.Lines.Line;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/**
 * Warns of lines that an editor or a spreadsheet seems to have changed. Such a line may also be
 * meant as it is, so the command gets it unchanged. Each cause is named once, and never for the
 * name of a file that exists. Not thread-safe.
 */
final class ListCheck {
  private record Cause(Predicate<Line> test, String problem, String remedy) {
    Cause(String regex, String problem, String remedy) {
      this(finds(Pattern.compile(regex)), problem, remedy);
    }

    private static Predicate<Line> finds(Pattern pattern) {
      return line -> pattern.matcher(line.text()).find();
    }
  }

  private static final String AS_TEXT = "if it comes from a spreadsheet, save one column as text";
  private static final Pattern TABLE = Pattern.compile("(?i)\\.[ct]sv$");
  private static final Pattern CELLS = Pattern.compile("^[^\",;\t]+[,;\t]");
  private static final List<Cause> CAUSES =
      List.of(
          new Cause(line -> !RawText.isUtf8(line.text()), "is not UTF-8", "save the list as UTF-8"),
          new Cause("^\"", "is in quotes", "remove them if a spreadsheet has added them"),
          new Cause("[,;]$|^[,;]|^sep=.$", "has a separator of cells at its edge", AS_TEXT),
          new Cause(ListCheck::hasCells, "has several cells", AS_TEXT),
          new Cause("^\\h|\\h$", "begins or ends with a blank", "remove it if it is not meant"));

  private final List<Cause> unnamed = new ArrayList<>(CAUSES);
  private final Consumer<String> warn;

  ListCheck(Consumer<String> warn) {
    this.warn = warn;
  }

  void check(Line line) {
    for (Cause cause : unnamed) {
      if (cause.test().test(line) && !isFile(line.text())) {
        warn.accept(
            "%s: the line '%.100s' %s, and the command gets it so; %s"
                .formatted(line.place(), line.text(), cause.problem(), cause.remedy()));
        unnamed.remove(cause);
        return;
      }
    }
  }

  private static boolean hasCells(Line line) {
    return TABLE.matcher(line.source()).find() && CELLS.matcher(line.text()).find();
  }

  private static boolean isFile(String name) {
    return Files.exists(RawText.path(name), LinkOption.NOFOLLOW_LINKS);
  }
}
