package dev.mesh.cli.run;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.cli.client.CliException;
import dev.mesh.cli.client.ExitCode;
import dev.mesh.cli.client.RawText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

class GlobTest {
  @TempDir Path folder;

  @Test
  void twoStarsCrossFoldersOrMatchNone() throws IOException {
    create("a.txt", "sub/b.txt", "sub/deep/c.txt", "sub/d.bin");
    assertEquals(List.of("a.txt"), find("*.txt"));
    assertEquals(List.of("a.txt", "sub/b.txt", "sub/deep/c.txt"), find("**.txt"));
    assertEquals(find("**.txt"), find("**/*.txt"));
    assertEquals(List.of("sub/b.txt", "sub/deep/c.txt"), find("s*/**/?.txt"));
  }

  @Test
  void knowsClassesGroupsAndEscapes() throws IOException {
    create("a.txt", "b.txt", "c.bin", "*.txt", "sub/d.txt");
    assertEquals(List.of("a.txt", "b.txt"), find("[a-c].txt"));
    assertEquals(List.of("*.txt", "b.txt"), find("[!a].txt"));
    assertEquals(List.of("c.bin", "sub/d.txt"), find("{sub/*.txt,*.bin}"));
    assertEquals(List.of("*.txt"), find("\\*.txt"));
  }

  @Test
  void takesANameAsItIsIfNothingMatches() throws IOException {
    create("photos [2026]/a.txt", "a{b/c\\d/b.txt", "x [1].txt");
    assertEquals(List.of("photos [2026]/a.txt"), find("photos [2026]/*.txt"));
    assertEquals(List.of("a{b/c\\d/b.txt"), find("a{b/c\\d/*.txt"));
    assertEquals(List.of("x [1].txt"), find("x [1].txt"));
  }

  @Test
  void followsLinksButNotForTwoStars() throws IOException {
    create("real/sub/a.txt", "real/b.txt");
    Files.createSymbolicLink(folder.resolve("link"), Path.of("real/sub"));
    Files.createSymbolicLink(folder.resolve("real/sub/circle"), Path.of(".."));
    assertEquals(List.of("link/a.txt"), find("link/**.txt"));
    assertEquals(List.of("link/a.txt", "real/b.txt"), find("*/*.txt"));
    assertEquals(List.of("real/b.txt", "real/sub/a.txt"), find("**.txt"));
    assertEquals(List.of("link/../b.txt"), find("link/../*.txt"));
  }

  @Test
  @EnabledOnOs(OS.LINUX) // macOS refuses such names
  void findsNamesWithAnyBytes() throws IOException {
    create("é\udce9/caf\udce9\n.txt");
    assertEquals(List.of("é\udce9/caf\udce9\n.txt"), find("**.txt"));
    assertEquals(find("**.txt"), find("é\udce9/caf\udce9*"));
  }

  @Test
  void givesUpAGlobThatTakesTooLong() throws IOException {
    create("a".repeat(40));
    assertRefused("fewer wildcards", "*a".repeat(8) + "b"); // about 100 million ways to fail
  }

  @Test
  void refusesAMalformedGlob() {
    assertRefused("is no glob", "{a");
    assertRefused("is no glob", "[z-a]");
    assertRefused("matches no file", "nowhere/*");
  }

  private void create(String... names) throws IOException {
    for (String name : names) {
      Path file = RawText.path(folder + "/" + name);
      Files.createDirectories(file.getParent());
      Files.createFile(file);
    }
  }

  private List<String> find(String glob) {
    return Glob.find(folder + "/" + glob, Assertions::fail)
        .files()
        .map(file -> file.substring(folder.toString().length() + 1))
        .toList();
  }

  private void assertRefused(String reason, String glob) {
    CliException refusal = assertThrows(CliException.class, () -> find(glob));
    assertEquals(ExitCode.WRONG_USAGE, refusal.exitCode());
    assertTrue(refusal.getMessage().contains(reason), refusal.getMessage());
  }
}
