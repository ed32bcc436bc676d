package dev.mesh.protocols.tasks.history;

import dev.mesh.protocols.Bytes;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.Map;

/** Reads {@link EntryKind#CHECKPOINTS}: a JSON object with a text for each step. */
public final class CheckpointNote {
  private static final String ESCAPES = "bfnrt";
  private static final String ESCAPED = "\b\f\n\r\t";

  private final String json;
  private int position;

  private CheckpointNote(String json) {
    this.json = json;
  }

  /** Returns the checkpoints by step; none if the note has another form. */
  public static Map<String, String> read(Bytes note) {
    try {
      return new CheckpointNote(note.asUtf8()).object();
    } catch (IllegalArgumentException | IndexOutOfBoundsException otherForm) {
      return Map.of();
    }
  }

  private Map<String, String> object() {
    Map<String, String> byStep = new LinkedHashMap<>();
    expect('{');
    while (!takes('}')) {
      if (!byStep.isEmpty()) {
        expect(',');
      }
      String step = text();
      expect(':');
      byStep.put(step, text());
    }
    return byStep;
  }

  /** Resolves the escapes, which differ between the libraries. */
  private String text() {
    expect('"');
    StringBuilder text = new StringBuilder();
    for (char next = json.charAt(position++); next != '"'; next = json.charAt(position++)) {
      text.append(next == '\\' ? escaped() : next);
    }
    return text.toString();
  }

  private char escaped() {
    char letter = json.charAt(position++);
    if (letter == 'u') {
      position += 4;
      return (char) HexFormat.fromHexDigits(json, position - 4, position);
    }
    int known = ESCAPES.indexOf(letter);
    return known < 0 ? letter : ESCAPED.charAt(known);
  }

  private boolean takes(char wanted) {
    while (json.charAt(position) <= ' ') {
      position++;
    }
    boolean isNext = json.charAt(position) == wanted;
    position += isNext ? 1 : 0;
    return isNext;
  }

  private void expect(char wanted) {
    if (!takes(wanted)) {
      throw new IllegalArgumentException("the note lacks " + wanted);
    }
  }
}
