package dev.mesh.multijvm.samples.writer;

import static java.util.stream.Collectors.joining;

import java.util.stream.IntStream;

/** Texts of more than 256 KiB that compress well, although no two of their pieces are equal. */
public final class LargeText {
  private LargeText() {}

  public static String of(String word) {
    return IntStream.range(0, 30).mapToObj(i -> word + i + ".".repeat(10_000)).collect(joining());
  }

  /** Returns the word of a text, and fails unless the text is whole. */
  public static String wordOf(String text) {
    String word = text.substring(0, text.indexOf('0'));
    if (!text.equals(of(word))) {
      throw new IllegalArgumentException("the large text '%.20s' is damaged".formatted(text));
    }
    return word;
  }
}
