package dev.mesh.cli.security;

import static dev.mesh.cli.node.TestNode.assertHas;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardOpenOption.APPEND;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.typesafe.config.ConfigException;
import com.typesafe.config.ConfigFactory;
import dev.mesh.cli.client.InputLine;
import dev.mesh.client.KeyFile;
import dev.mesh.pbft.PbftSettings;
import dev.mesh.pbft.link.SigningKey;
import dev.mesh.pbft.link.TrustList;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Reads files as editors and shells save them. */
class EditedFilesTest {
  private static final String LIST =
      IntStream.range(0, 4)
          .mapToObj(i ->
              TrustList.line("r" + i, "host:770" + i, SigningKey.generate().publicKey()) + "\n")
          .collect(Collectors.joining());

  @TempDir private Path folder;

  private List<Path> savedInEachWay(String content) throws IOException {
    List<Path> files = new ArrayList<>();
    for (String charset : List.of("windows-1252", "UTF-8", "UTF-16LE", "UTF-16BE")) {
      for (String mark : charset.startsWith("UTF") ? List.of("", "\uFEFF") : List.of("")) {
        for (String end : List.of("\n", "\r\n", "\r")) {
          String text = mark + (content + "# Zürich – süß…\n").replace("\n", end);
          files.add(
              Files.writeString(
                  folder.resolve("f" + files.size()), text, Charset.forName(charset)));
        }
      }
    }
    return files;
  }

  private static TrustList listOfPeer(Path file) {
    Map<String, String> own =
        Map.of("mesh.pbft.trust-list", file.toString(), "mesh.peer-name", "r0");
    return PbftSettings.of(ConfigFactory.parseMap(own).withFallback(ConfigFactory.load()))
        .orElseThrow()
        .list();
  }

  private static void assertRefused(String reason, Path list) {
    assertHas(reason, assertThrows(ConfigException.class, () -> listOfPeer(list)).getMessage());
  }

  @Test
  void readsATrustList() throws IOException {
    for (Path file : savedInEachWay(LIST)) {
      assertEquals(TrustList.parse(LIST), listOfPeer(file));
    }
    assertEquals(TrustList.parse(LIST), TrustList.parse(LIST.replaceAll("(?m)^r", "\uFEFFr")));
  }

  @Test
  void refusesAnotherEncodingInAnEntryOfATrustList() throws IOException {
    Path file = folder.resolve("list");
    Files.writeString(file, "# ü\n" + LIST.replace("host:7701", "höst:7701"), ISO_8859_1);
    assertRefused("line 3 of the list, 'r1 h", file);

    Files.writeString(file, LIST);
    Files.writeString(file, "restore: backup\r\n", UTF_16LE, APPEND);
    assertRefused("'restore: backup', has bytes that are not text in UTF-8", file);
  }

  @Test
  void readsAKeyFile() throws Exception {
    String pem = Authority.create().keys().toPem();
    for (Path file : savedInEachWay(pem)) {
      assertEquals(pem, KeyFile.read(file).toPem());
    }
  }

  @Test
  void dropsOnlyTheMarkBeforeALineOfInput() {
    byte[] input = "\uFEFF[\"\uFEFF\"]\r\n".getBytes(UTF_8);
    assertEquals(
        List.of(new InputLine(1, Optional.of("[\"\uFEFF\"]"))),
        InputLine.allOf(new ByteArrayInputStream(input)).toList());
  }
}
