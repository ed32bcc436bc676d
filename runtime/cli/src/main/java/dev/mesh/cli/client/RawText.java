package dev.mesh.cli.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.TextNode;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharsetDecoder;
import java.nio.file.Path;
import java.util.Base64;
import java.util.HexFormat;

/**
 * Keeps any bytes in a string, because a file name or an argument need not be UTF-8. Each byte that
 * is not part of a UTF-8 sequence becomes a lone surrogate from U+DC80 to U+DCFF, as in Python's
 * PEP 383.
 *
 * <p>The JDK converts between a path and a string by the locale, which can lose bytes. So paths are
 * converted through their URIs here.
 */
public final class RawText {
  private static final int ESCAPE = 0xDC00;

  private RawText() {}

  /** Decodes UTF-8, and keeps all other bytes. */
  public static String of(byte[] bytes) {
    CharsetDecoder decoder = UTF_8.newDecoder();
    ByteBuffer in = ByteBuffer.wrap(bytes);
    CharBuffer text = CharBuffer.allocate(bytes.length);
    while (decoder.decode(in, text, true).isError()) {
      text.put((char) (ESCAPE + Byte.toUnsignedInt(in.get())));
    }
    return text.flip().toString();
  }

  /** Returns the name of an absolute path. */
  public static String of(Path path) {
    if (isAscii(path.toString())) {
      return path.toString();
    }
    String uri = path.toUri().getRawPath().replaceFirst("/$", "");
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    int i = 0;
    while (i < uri.length()) {
      boolean isEscape = uri.charAt(i) == '%';
      bytes.write(isEscape ? HexFormat.fromHexDigits(uri, i + 1, i + 3) : uri.charAt(i));
      i += isEscape ? 3 : 1;
    }
    return of(bytes.toByteArray());
  }

  /** Returns the bytes that a text stands for. */
  public static byte[] bytes(String text) {
    if (isUtf8(text)) {
      return text.getBytes(UTF_8);
    }
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    for (int c : text.codePoints().toArray()) {
      if (isRawByte(c)) {
        bytes.write(c - ESCAPE);
      } else {
        bytes.writeBytes(Character.toString(c).getBytes(UTF_8));
      }
    }
    return bytes.toByteArray();
  }

  /** Returns whether all bytes of a text are UTF-8. */
  public static boolean isUtf8(String text) {
    return text.codePoints().noneMatch(RawText::isRawByte);
  }

  /** Returns a word for the payload of an {@code exec}: a string, or else its bytes in base64. */
  public static JsonNode json(String word) {
    return isUtf8(word)
        ? TextNode.valueOf(word)
        : Console.MAPPER
            .createObjectNode()
            .put("base64", Base64.getEncoder().encodeToString(bytes(word)));
  }

  /** Returns the absolute path for a name. A relative name starts in the current folder. */
  public static Path path(String name) {
    String absolute = absolute(name);
    if (isAscii(absolute)) {
      return Path.of(absolute);
    }
    StringBuilder uri = new StringBuilder("file://");
    for (byte b : bytes(absolute.replaceAll("/+", "/"))) {
      uri.append(b == '/' ? "/" : "%" + HexFormat.of().toHexDigits(b));
    }
    return Path.of(URI.create(uri.toString()));
  }

  /** Puts the current folder before a relative name. The name need not exist on this machine. */
  public static String absolute(String name) {
    if (name.startsWith("/")) {
      return name;
    }
    String folder = CurrentFolder.NAME;
    return name.equals(".") ? folder : (folder.equals("/") ? "" : folder) + "/" + name;
  }

  static boolean isAscii(String text) {
    return text.chars().allMatch(c -> c < 0x80);
  }

  private static boolean isRawByte(int codePoint) {
    return codePoint >= ESCAPE + 0x80 && codePoint <= ESCAPE + 0xFF;
  }

  private static final class CurrentFolder {
    static final String NAME = find();

    private static String find() {
      try {
        return of(Path.of("/proc/self/cwd").toRealPath());
      } catch (IOException e) {
        return System.getProperty(
            "user.dir"); // macOS has no such link, and its names are always UTF-8
      }
    }
  }
}
