package dev.mesh.cli.client;

import java.util.ArrayList;
import java.util.List;

/** Aligns rows in columns, with numbers right-aligned. Not thread-safe. */
public final class Table {
  private static final String GAP = "  ";

  private final List<List<String>> rows = new ArrayList<>();

  public Table(String... head) {
    rows.add(List.of(head));
  }

  /**
   * Adds a row with a cell for each column. Control characters are escaped before the alignment.
   */
  public void row(Object... cells) {
    List<String> row = new ArrayList<>();
    for (Object cell : cells) {
      row.add(PlainText.of(String.valueOf(cell)).replaceAll("[\\t\\n\\r]", " "));
    }
    rows.add(row);
  }

  /** Returns the lines of the table, beginning with the header. */
  public List<String> lines() {
    int columns = rows.get(0).size();
    int[] widths = new int[columns];
    boolean[] numbers = new boolean[columns];
    for (int c = 0; c < columns; c++) {
      int column = c;
      widths[c] = rows.stream().mapToInt(row -> row.get(column).length()).max().orElse(0);
      numbers[c] =
          rows.size() > 1
              && rows.stream().skip(1).allMatch(row -> row.get(column).matches("[0-9][0-9.,%]*"));
    }
    return rows.stream().map(row -> line(row, widths, numbers)).toList();
  }

  private static String line(List<String> row, int[] widths, boolean[] numbers) {
    StringBuilder line = new StringBuilder();
    for (int c = 0; c < widths.length; c++) {
      String cell = row.get(c);
      String space = " ".repeat(widths[c] - cell.length());
      line.append(c == 0 ? "" : GAP).append(numbers[c] ? space + cell : cell + space);
    }
    return line.toString().stripTrailing();
  }
}
