package dev.mesh.json;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.task.Task;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.logging.Logger;
import org.junit.jupiter.api.Test;

class EncodedBytesTest {
  @Test
  void bytesAsAnObjectKeepTheirEncodingAndWarnOnce() {
    List<String> warnings = new CopyOnWriteArrayList<>();
    Logger log = Logger.getLogger(MeshJson.class.getName());
    log.setFilter(it -> !warnings.add(it.getMessage()));
    try {
      assertEquals("\"text\"", Task.of("kind", "text").payload().asUtf8());
      assertEquals(List.of(), warnings);
      assertEquals("\"AQI=\"", Task.of("kind", new byte[] {1, 2}).payload().asUtf8());
      assertEquals("\"\"", Task.of("kind", new byte[0]).payload().asUtf8());
    } finally {
      log.setFilter(null);
    }
    assertEquals(1, warnings.size());
    assertTrue(warnings.get(0).contains("use Task.of(kind).payload(bytes)"), warnings.get(0));
  }
}
