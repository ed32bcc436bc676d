package dev.mesh.cli.client;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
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
    console.reportData(HOSTILE);
    console.status(HOSTILE);
    assertEquals((SHOWN + "\n").repeat(4) + SHOWN, seen.toString());
  }

  @Test
  void aPipeGetsOnlyDataUnchanged() {
    console(false).printData(HOSTILE);
    console(false).reportData(HOSTILE);
    console(false).report(HOSTILE);
    assertEquals(HOSTILE + "\n" + HOSTILE + "\n" + SHOWN + "\n", seen.toString());
  }

  @Test
  void coloursStayInDataAndEndWithIt() {
    console(true).printData("\u001b[1;31mred\u001b[2J");
    console(true).report("\u001b[31m");
    assertEquals("\u001b[1;31mred\\u001b[2J\u001b[0m\n\\u001b[31m\n", seen.toString());
  }

  @Test
  void jsonKeepsItsMeaning() throws IOException {
    String json = "[\"\\\\\\u009b\\u007f\\ud800😀\\udc00\",1.10,1e400]";
    JsonNode tree = Console.MAPPER.readTree(json);
    console(false).print(tree);
    assertEquals(json + "\n", seen.toString());
  }
}
