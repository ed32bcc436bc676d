package dev.mesh.peer.settings;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.ConfigException;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SettingsFileTest {
  @TempDir Path folder;

  private Map<String, Object> read(String name) {
    return SettingsFile.read(folder.resolve(name)).resolve().root().unwrapped();
  }

  @Test
  void readsAFileAndItsIncludesHoweverTheyAreSaved() throws IOException {
    Files.createDirectory(folder.resolve("more"));
    for (String charset : List.of("UTF-8", "UTF-16LE", "UTF-16BE")) {
      for (String mark : List.of("", "\uFEFF")) {
        for (String end : List.of("\n", "\r\n", "\r")) {
          Map<String, String> files =
              Map.of(
                  "node.conf", "# mine|zone = \"Zürich\"|include \"more/a\"|include \"none.conf\"|",
                  "more/a.conf", "// more|include required(\"b.json\")|a = ${zone}",
                  "more/b.json", "{|\"b\": 2}");
          for (Map.Entry<String, String> it : files.entrySet()) {
            String text = mark + it.getValue().replace("|", end);
            Files.writeString(folder.resolve(it.getKey()), text, Charset.forName(charset));
          }
          assertEquals(Map.of("zone", "Zürich", "a", "Zürich", "b", 2), read("node.conf"), charset);
        }
      }
    }
  }

  @Test
  void refusesAnotherEncodingInAValueButNotInAComment() throws IOException {
    Files.writeString(folder.resolve("good.conf"), "# für uns\nzone = a", ISO_8859_1);
    assertEquals(Map.of("zone", "a"), read("good.conf"));

    Files.writeString(folder.resolve("bad.conf"), "mesh.zone = \"Zürich\"", ISO_8859_1);
    String message = assertThrows(ConfigException.class, () -> read("bad.conf")).getMessage();
    assertTrue(message.contains("bad.conf' has bytes that are not UTF-8 in \"zone\""), message);
  }

  @Test
  void refusesUtf32AndAMissingOrCircularInclude() throws IOException {
    Files.writeString(folder.resolve("wide.conf"), "# mine\nzone = a", Charset.forName("UTF-32LE"));
    assertThrows(ConfigException.class, () -> read("wide.conf"));
    Files.writeString(folder.resolve("node.conf"), "include required(\"none.conf\")");
    assertTrue(
        assertThrows(ConfigException.class, () -> read("node.conf"))
            .getMessage()
            .contains("not found"));
    Files.writeString(folder.resolve("node.conf"), "include \"./node\"");
    assertTrue(
        assertThrows(ConfigException.class, () -> read("node.conf"))
            .getMessage()
            .contains("includes itself"));
  }
}
