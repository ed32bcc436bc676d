package dev.mesh.cli.client;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import dev.mesh.client.TextFile;
import java.io.BufferedReader;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.nio.charset.CharacterCodingException;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;

/**
 * A line of input. A reader for UTF-8 would replace wrong bytes in silence, or lose the lines
 * before them.
 *
 * @param number counts from 1
 * @param text has no byte order mark; empty if the line is not UTF-8
 */
public record InputLine(long number, Optional<String> text) {
  /** Returns each line as soon as it has arrived. The caller closes {@code in}. */
  public static Stream<InputLine> allOf(InputStream in) {
    AtomicLong count = new AtomicLong();
    return new BufferedReader(new InputStreamReader(in, ISO_8859_1))
        .lines()
        .map(bytes ->
            new InputLine(count.incrementAndGet(), decode(bytes).map(TextFile::withoutMark)));
  }

  /** Decodes UTF-8 from a text that has one character for each byte. */
  static Optional<String> decode(String bytes) {
    try {
      return Optional.of(UTF_8.newDecoder().decode(ISO_8859_1.encode(bytes)).toString());
    } catch (CharacterCodingException e) {
      return Optional.empty();
    }
  }
}
