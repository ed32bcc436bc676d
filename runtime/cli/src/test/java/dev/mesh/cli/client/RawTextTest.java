package dev.mesh.cli.client;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.Random;
import org.junit.jupiter.api.Test;

class RawTextTest {
  @Test
  void keepsAnyBytes() {
    Random random = new Random(1);
    for (int i = 0; i < 5_000; i++) {
      byte[] bytes = new byte[random.nextInt(12)];
      random.nextBytes(bytes);
      assertArrayEquals(bytes, RawText.bytes(RawText.of(bytes)));
    }
  }

  @Test
  void usesBase64OnlyForBytesThatAreNotUtf8() {
    String text = "café 💀"; // the second half of this emoji looks like a raw byte
    assertEquals(text, RawText.json(RawText.of(text.getBytes(UTF_8))).textValue());
    assertEquals(
        "{\"base64\":\"Y2Fm6Q==\"}",
        RawText.json(RawText.of("café".getBytes(ISO_8859_1))).toString());
  }

  @Test
  void keepsTheBytesOfAPath() {
    String name = "/a b/100%/é/caf\udce9";
    assertEquals(name, RawText.of(RawText.path(name)));
  }
}
