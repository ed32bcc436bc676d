package dev.mesh.protocols.tasks.history;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.Names;
import dev.mesh.protocols.tasks.data.LargeValue;
import java.util.HexFormat;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The name of a step, a timer or a child in entries: {@code NAME}, or {@code NAME~ID} for a call
 * with an id. The call {@code charge} with the id {@code ada@x.org} is {@code charge~ada_40x.org}.
 *
 * <p>In ID, each UTF-8 byte other than a letter, a digit, '.' or '-' stands as {@code _XX}. A long
 * ID is its beginning, {@code ~} and a hash. Stored tasks and all libraries depend on this form.
 */
public final class CallName {
  public static final char MARK = '~';

  private static final int MAX_NAME = 100;
  private static final int MAX_ID = 64;
  private static final int HASH_DIGITS = 32;
  private static final HexFormat HEX = HexFormat.of().withUpperCase();

  private static final Pattern SHOWN = Pattern.compile("([^\\[]+)\\[(.*)](:\\d+)?", Pattern.DOTALL);

  private CallName() {}

  /**
   * Returns the name of the call with this id.
   *
   * @throws IllegalArgumentException if the id is null or has a lone surrogate
   */
  public static String of(String name, String id) {
    if (id == null) {
      throw new IllegalArgumentException(
          "the id of '%s' is null; give a text, an integer or a UUID".formatted(name));
    }
    byte[] utf8 = id.getBytes(UTF_8);
    if (!new String(utf8, UTF_8).equals(id)) {
      throw new IllegalArgumentException(
          "the id '%.60s' of '%s' has a lone surrogate; give a text of whole characters"
              .formatted(id, name));
    }
    StringBuilder text = new StringBuilder();
    for (int i = 0; i < utf8.length && text.length() <= MAX_ID; i++) {
      byte it = utf8[i];
      if (it == '.' || it == '-' || (it > 0 && Character.isLetterOrDigit(it))) {
        text.append((char) it);
      } else {
        text.append('_').append(HEX.toHexDigits(it));
      }
    }
    return text.length() <= MAX_ID
        ? name + MARK + text
        : name + MARK + text.substring(0, MAX_ID - HASH_DIGITS - 1) + MARK + hashOf(id);
  }

  public static String hashOf(String text) {
    return LargeValue.of(Bytes.utf8(text)).sha256().substring(0, HASH_DIGITS);
  }

  /** Returns whether the name and the id, if there is one, have valid lengths and characters. */
  public static boolean isValid(String call) {
    String name = nameOf(call);
    return Names.isValid(name, MAX_NAME, "._-")
        && Names.isValid(call, name.length() + 1 + MAX_ID, "._~-");
  }

  public static boolean hasId(String call) {
    return call.indexOf(MARK) >= 0;
  }

  /** Returns the name without the id. */
  public static String nameOf(String call) {
    return hasId(call) ? call.substring(0, call.indexOf(MARK)) : call;
  }

  /** Returns the id as the handler gave it. A long id gives its beginning and "...". */
  public static Optional<String> idOf(String call) {
    if (!hasId(call)) {
      return Optional.empty();
    }
    String id = call.substring(call.indexOf(MARK) + 1);
    // The cut may have split an escape or a character.
    return Optional.of(
        hasId(id)
            ? decode(nameOf(id).replaceFirst("_.?$", "")).replaceFirst("\\x{FFFD}$", "") + "..."
            : decode(id));
  }

  /**
   * Returns a call as people read it, such as {@code charge[ada@x.org]}. The page's calls.js does
   * the same.
   */
  public static String show(String call) {
    return nameOf(call)
        + idOf(call).map(it -> "[" + it.replaceAll("\\p{Cc}", "?") + "]").orElse("");
  }

  /**
   * Returns the stored name of an entry whose id a person has put in brackets, and any other name
   * as it is.
   */
  public static String parse(String entry) {
    Matcher shown = SHOWN.matcher(entry);
    return shown.matches()
        ? of(shown.group(1), shown.group(2)) + entry.substring(shown.end(2) + 1)
        : entry;
  }

  private static String decode(String id) {
    BinaryWriter utf8 = new BinaryWriter(MAX_ID);
    int at = 0;
    while (at < id.length()) {
      boolean isEscape =
          id.charAt(at) == '_'
              && at + 2 < id.length()
              && HexFormat.isHexDigit(id.charAt(at + 1))
              && HexFormat.isHexDigit(id.charAt(at + 2));
      utf8.u8(isEscape ? HexFormat.fromHexDigits(id, at + 1, at + 3) : id.charAt(at));
      at += isEscape ? 3 : 1;
    }
    return utf8.done().asUtf8();
  }
}
