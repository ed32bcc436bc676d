package dev.mesh.cli.client;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import org.junit.jupiter.api.Test;

class ArgumentsTest {
  private static final String COMMAND_LINE = "java\0Main\0put\0café\0\0";
  private static final String[] DAMAGED = {"put", "caf\uFFFD\uFFFD", ""};

  @Test
  void readsDamagedArgumentsAsUtf8() {
    assertArrayEquals(
        new String[] {"put", "café", ""}, Arguments.recover(DAMAGED, COMMAND_LINE.getBytes(UTF_8)));
  }

  @Test
  void keepsAnyBytesOfACommand() {
    for (String command : new String[] {"run", "schedule"}) {
      byte[] line = ("java\0" + command + "\0--\0café\0").getBytes(ISO_8859_1);
      String[] recovered = Arguments.recover(new String[] {command, "--", "caf\uFFFD"}, line);
      assertArrayEquals("café".getBytes(ISO_8859_1), RawText.bytes(recovered[2]));
    }
  }

  @Test
  void refusesOtherBytes() {
    assertThrows(
        CliException.class, () -> Arguments.recover(DAMAGED, COMMAND_LINE.getBytes(ISO_8859_1)));
  }
}
