package dev.mesh.cli;

import static java.util.Comparator.comparing;
import static java.util.stream.Collectors.joining;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Renders files like {@code reference.conf} as tables, one for each section below {@code mesh}.
 *
 * <p>A comment begins a row, and the keys right behind the comment share that row. This class reads
 * the lines itself, because the library for HOCON keeps neither the order nor the spelling of the
 * values. So each line must be a comment, a key with its value, or the start or end of a block.
 */
final class SettingsReference {
  private static final Pattern BLOCK = Pattern.compile("([\\w.-]+) \\{");
  private static final Pattern SETTING = Pattern.compile("([\\w.-]+|\"[^\"]+\") (\\+?)= (.+)");
  private static final Pattern SECTION = Pattern.compile("mesh\\.[\\w-]+(?=\\.)|mesh");
  private static final Pattern PAGE = Pattern.compile("runtime/docs/([\\w/-]+\\.md)");
  private static final String OTHER_KEYS = "Keys of Pekko";

  private final Map<String, List<String>> rowsBySection = new LinkedHashMap<>();
  private final Deque<String> blocks = new ArrayDeque<>();

  // The row that is being read.
  private final List<String> comment = new ArrayList<>();
  private final List<String> keys = new ArrayList<>();
  private final List<String> values = new ArrayList<>();

  /** Whether the comment belongs to a block that has no key yet. */
  private boolean isCommentOfBlock;

  private SettingsReference() {}

  static String render(List<String> lines) {
    SettingsReference reference = new SettingsReference();
    lines.forEach(it -> reference.read(it.strip()));
    reference.endRow();
    return reference.tables();
  }

  private void read(String line) {
    Matcher block = BLOCK.matcher(line);
    Matcher setting = SETTING.matcher(line);
    if (line.isEmpty()) {
      endRow();
    } else if (line.startsWith("#")) {
      endRowIfBegun();
      comment.add(line.substring(1).strip());
    } else if (block.matches()) {
      endRowIfBegun();
      blocks.addLast(block.group(1));
      isCommentOfBlock = !comment.isEmpty();
    } else if (line.equals("}")) {
      endRow();
      blocks.removeLast();
    } else if (setting.matches()) {
      keys.add(blocks.stream().map(it -> it + ".").collect(joining()) + setting.group(1));
      values.add((setting.group(2).isEmpty() ? "" : "adds ") + Markdown.code(setting.group(3)));
    } else {
      throw new IllegalArgumentException("this line has an unknown form: " + line);
    }
  }

  private void endRowIfBegun() {
    if (!keys.isEmpty() || isCommentOfBlock) {
      endRow();
    }
  }

  /** Adds the row to its table. Drops a comment that belongs to no key and to no block. */
  private void endRow() {
    if (!keys.isEmpty()) {
      addRow(keys);
    } else if (isCommentOfBlock) {
      addRow(List.of(String.join(".", blocks) + ".*"));
    }
    List.of(comment, keys, values).forEach(List::clear);
    isCommentOfBlock = false;
  }

  private void addRow(List<String> names) {
    Matcher section = SECTION.matcher(names.get(0));
    String meaning = Markdown.text(String.join(" ", comment));
    rowsBySection
        .computeIfAbsent(
            section.lookingAt() ? section.group() : OTHER_KEYS, it -> new ArrayList<>())
        .add(
            Markdown.row(
                names.stream().map(Markdown::code).collect(joining("<br>")),
                String.join("<br>", values),
                PAGE.matcher(meaning).replaceAll("[$1](../$1)")));
  }

  private String tables() {
    return rowsBySection.keySet().stream()
        .sorted(comparing(OTHER_KEYS::equals))
        .map(it ->
            "### %s\n\n%s"
                .formatted(it, Markdown.table(rowsBySection.get(it), "Key", "Default", "Meaning")))
        .collect(joining("\n\n"));
  }
}
