package dev.mesh.peer.settings;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigUtil;
import dev.mesh.persistence.SettingWarning;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ApplicationConfigTest {
  @TempDir Path classes;
  @TempDir Path outside;

  private Config load(Function<ClassLoader, Config> loading) throws IOException {
    try (URLClassLoader loader = new URLClassLoader(new URL[] {classes.toUri().toURL()}, null)) {
      return loading.apply(loader).resolve();
    }
  }

  private String includeOf(String file) {
    return "include file(%s)".formatted(ConfigUtil.quoteString(outside.resolve(file).toString()));
  }

  @Test
  void readsTheResourcesAndTheirIncludesHoweverTheyAreSaved() throws IOException {
    Files.writeString(outside.resolve("plain.conf"), "include \"far\"");
    Map<Path, String> files =
        Map.of(
            classes.resolve("application.conf"),
                "# mine|zone = \"Zürich\"|include \"more\"|" + includeOf("plain"),
            classes.resolve("application.properties"), "p=1|",
            classes.resolve("more.conf"), "// more|a = ${zone}",
            classes.resolve("back.conf"), "// back|c = 3",
            outside.resolve("far.conf"), "# far|b = 2|include classpath(\"back.conf\")");
    for (String charset : List.of("UTF-8", "UTF-16LE", "UTF-16BE")) {
      for (String mark : List.of("", "\uFEFF")) {
        for (String end : List.of("\n", "\r\n", "\r")) {
          for (Map.Entry<Path, String> it : files.entrySet()) {
            String text = mark + it.getValue().replace("|", end);
            Files.writeString(it.getKey(), text, Charset.forName(charset));
          }
          assertEquals(
              Map.of("zone", "Zürich", "a", "Zürich", "b", 2, "c", 3, "p", "1"),
              load(ApplicationConfig::load).root().unwrapped());
        }
      }
    }
  }

  @Test
  void leavesOtherFilesToTheParserAndWarnsOfStrayBytesInOurValues() throws IOException {
    Files.writeString(
        outside.resolve("own.conf"), "shop = \"Köln\"\nlines = \"\"\"a\rb\"\"\"", ISO_8859_1);
    String text = "# für uns\nmesh.zone = \"Zürich\"\ninclude \"none\"\n" + includeOf("own.conf");
    Files.writeString(classes.resolve("application.conf"), text, ISO_8859_1);

    Config config = load(ApplicationConfig::load);
    assertEquals(load(ConfigFactory::defaultApplication), config);
    List<SettingWarning> warnings = ApplicationConfig.findStrayBytes(config);
    assertEquals(1, warnings.size());
    assertTrue(warnings.get(0).text().contains("2: mesh.zone had bytes that are not UTF-8"));
    assertFalse(warnings.get(0).text().contains("rich"), "a value may be secret");

    Files.writeString(outside.resolve("own.conf"), "include required(\"none.conf\")");
    assertEquals(load(ConfigFactory::defaultApplication), load(ApplicationConfig::load));
  }
}
