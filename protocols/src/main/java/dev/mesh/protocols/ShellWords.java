package dev.mesh.protocols;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.util.regex.Pattern;

/** Quotes the words of a command, so that a shell reads each of them back unchanged. */
public final class ShellWords {
  private static final Pattern PLAIN =
      Pattern.compile("[A-Za-z0-9_@%+:,./-][A-Za-z0-9_@%+:,./=-]*");

  private ShellWords() {}

  /**
   * Quotes a word if it needs that. The result is one line without control characters. These become
   * escapes in {@code $'...'}, which bash, zsh and ksh read.
   */
  public static String quote(String word) {
    if (PLAIN.matcher(word).matches()) {
      return word;
    }
    return word.chars().anyMatch(Character::isISOControl)
        ? escape(word.getBytes(UTF_8))
        : "'" + word.replace("'", "'\\''") + "'";
  }

  /** Quotes a word whose bytes may not be UTF-8. */
  public static String quote(byte[] word) {
    try {
      return quote(UTF_8.newDecoder().decode(ByteBuffer.wrap(word)).toString());
    } catch (CharacterCodingException e) {
      return escape(word);
    }
  }

  /** Quotes the last argument of a command, after {@code --} if it looks like an option. */
  public static String operand(String word) {
    return (word.startsWith("-") ? "-- " : "") + quote(word);
  }

  /** Quotes a path, which stays an argument also if its name begins with a dash. */
  public static String path(String path) {
    return quote(path.startsWith("-") ? "./" + path : path);
  }

  /** Writes an option with its value, joined by {@code =} if the value looks like an option. */
  public static String option(String name, String value) {
    return name + (value.startsWith("-") ? "=" : " ") + quote(value);
  }

  private static String escape(byte[] word) {
    StringBuilder text = new StringBuilder("$'");
    for (byte it : word) {
      boolean isPlain = it >= ' ' && it <= '~' && it != '\'' && it != '\\';
      text.append(isPlain ? Character.toString(it) : "\\%03o".formatted(it & 0xff));
    }
    return text.append('\'').toString();
  }
}
