package dev.mesh.cli.client;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ConsoleTest {
  private static final String HOSTILE = "é😀\u001b]2;x\u0007\u009b1A\b\rz\t\r\n";
  private static final String SHOWN = "é😀\\u001b]2;x\\u0007\\u009b1A\\u0008\\u000dz\t\r\n";

  private final StringWriter seen = new StringWriter();

  private Console console(boolean isTerminal) {
    return new Console(new PrintWriter(seen), new PrintWriter(seen), isTerminal, isTerminal);
  }

  @Test
  void aTerminalGetsNoControlCharacters() {
    Console console = console(true);
    console.print(HOSTILE);
    console.printData(HOSTILE);
    console.report(HOSTILE);
    console.printStreams(pieces(), pieces(HOSTILE));
    console.status(HOSTILE);
    assertEquals(
        (SHOWN + "\n").repeat(3) + SHOWN + "\u001b[?7l" + SHOWN + "\u001b[?7h", seen.toString());
  }

  @Test
  void aPipeGetsOnlyDataUnchanged() {
    console(false).printData(HOSTILE);
    console(false).printStreams(pieces(), pieces(HOSTILE));
    console(false).report(HOSTILE);
    assertEquals(HOSTILE + "\n" + HOSTILE + SHOWN + "\n", seen.toString());
  }

  @Test
  void coloursStayInDataAndEndWithIt() {
    console(true).printData("\u001b[1;31mred\u001b[2J");
    console(true).report("\u001b[31m");
    assertEquals("\u001b[1;31mred\\u001b[2J\u001b[0m\n\\u001b[31m\n", seen.toString());
  }

  @Test
  void aPipeGetsTheBytesOfACommandAndMessagesBeginOnANewLine() {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    ByteArrayOutputStream err = new ByteArrayOutputStream();
    Console console = new Console(new ByteWriter(out), new ByteWriter(err), false, false);
    console.printStreams(List.of("café\0 ".getBytes(ISO_8859_1)).iterator(), pieces("half"));
    console.report("mesh: note");
    assertEquals("café\0 ", out.toString(ISO_8859_1));
    assertEquals("half\nmesh: note\n", err.toString(UTF_8));
  }

  @Test
  void aTerminalGetsWholeCharactersAndColoursAndAFinalLineEnd() {
    String longLine = "€😀".repeat(20_000);
    console(true).printStreams(pieces("\u001b[31mé\r\n"), pieces());
    console(true).printStreams(pieces(longLine, 5_003), pieces());
    assertEquals("\u001b[31mé\r\n\u001b[0m" + longLine + "\n", seen.toString());
  }

  private static Iterator<byte[]> pieces() {
    return pieces("");
  }

  private static Iterator<byte[]> pieces(String text) {
    return pieces(text, 1);
  }

  private static Iterator<byte[]> pieces(String text, int size) {
    byte[] bytes = text.getBytes(UTF_8);
    return IntStream.iterate(0, at -> at < bytes.length, at -> at + size)
        .mapToObj(at -> Arrays.copyOfRange(bytes, at, Math.min(bytes.length, at + size)))
        .iterator();
  }

  @Test
  void jsonKeepsItsMeaning() throws IOException {
    String json = "[\"\\\\\\u009b\\u007f\\ud800😀\\udc00\",1.10,1e400]";
    JsonNode tree = Console.MAPPER.readTree(json);
    console(false).print(tree);
    assertEquals(json + "\n", seen.toString());
  }
}
