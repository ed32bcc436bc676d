package dev.mesh.protocols.tasks.history;

import dev.mesh.protocols.Bytes;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.stream.Collectors;

/** Reads and writes a JSON object of texts, such as checkpoints or the headers of a signal. */
public final class JsonTexts {
  private static final String ESCAPES = "bfnrt";
  private static final String ESCAPED = "\b\f\n\r\t";

  private final String json;
  private int position;

  private JsonTexts(String json) {
    this.json = json;
  }

  static String write(Map<String, String> texts) {
    return texts.entrySet().stream()
        .map(it -> quoted(it.getKey()) + ":" + quoted(it.getValue()))
        .collect(Collectors.joining(",", "{", "}"));
  }

  private static String quoted(String text) {
    StringBuilder json = new StringBuilder("\"");
    for (int i = 0; i < text.length(); i++) {
      char next = text.charAt(i);
      if (next < ' ') {
        json.append("\\u").append(HexFormat.of().toHexDigits(next));
      } else {
        json.append(next == '"' || next == '\\' ? "\\" : "").append(next);
      }
    }
    return json.append('"').toString();
  }

  /** Returns the texts by name; none if the value has another form. */
  public static Map<String, String> read(Bytes value) {
    try {
      return new JsonTexts(value.asUtf8()).object();
    } catch (IllegalArgumentException | IndexOutOfBoundsException otherForm) {
      return Map.of();
    }
  }

  private Map<String, String> object() {
    Map<String, String> byName = new LinkedHashMap<>();
    expect('{');
    while (!takes('}')) {
      if (!byName.isEmpty()) {
        expect(',');
      }
      String name = text();
      expect(':');
      byName.put(name, text());
    }
    return byName;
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
      throw new IllegalArgumentException("the value lacks " + wanted);
    }
  }
}
