package dev.mesh.cli.start;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Writes archives with a script in place of the JVM. */
class ClassArchiveTest {
  private static final long GIB = 1L << 30;
  private static final String WRITES = "[[ -f draft.jsa ]] || printf 12345 >draft.jsa\n";
  private static final String CRASHES = "{ ulimit -c 0; kill -ABRT $$; }";

  @TempDir Path folder;
  private final List<String> reports = new ArrayList<>();

  @Test
  void writesOnceAndKeepsOneEarlierArchive() throws Exception {
    Files.setLastModifiedTime(
        Files.createFile(folder.resolve("peer-old.jsa")), FileTime.fromMillis(0));
    Files.createFile(folder.resolve("all-2-0.jsa"));
    Files.createDirectories(folder.resolve("writing/of-a-killed-writer"));
    assertEquals(folder.resolve("all-1-5.jsa"), archive(WRITES).write());
    assertEquals(
        List.of("all-1-5.jsa", "all-2-0.jsa", "java", "writer.lock", "writer.log"), files());
    assertEquals(folder.resolve("all-1-5.jsa"), archive("exit 1").write());
  }

  @Test
  void replacesAnArchiveThatWasCutShort() throws Exception {
    Files.writeString(folder.resolve("all-1-5.jsa"), "12");
    assertEquals("12345", Files.readString(archive(WRITES).write()));
  }

  @Test
  void keepsNoArchiveThatFailsItsCheck() throws Exception {
    ClassArchive archive = archive(WRITES + "[[ $* != *-Xshare:on* ]]");
    assertTrue(assertThrows(IOException.class, archive::write).getMessage().contains("writer.log"));
    assertEquals(List.of("java", "writer.lock", "writer.log"), files());
  }

  @Test
  void keepsACheckedArchiveWhoseWriterHasCrashedAtItsExit() throws Exception {
    ClassArchive archive = archive(WRITES + "[[ $* == *-Xshare:on* ]] || " + CRASHES);
    assertEquals(folder.resolve("all-1-5.jsa"), archive.write());
  }

  @Test
  void keepsNoArchiveOfAFailedRehearsalOrOfACheckThatCrashes() throws Exception {
    for (String ending : List.of("[[ $* == *-Xshare:on* ]]", CRASHES)) {
      assertThrows(IOException.class, archive(WRITES + ending)::write, ending);
      assertEquals(List.of("java", "writer.lock", "writer.log"), files());
    }
  }

  @Test
  void writesNothingWithLittleMemory() throws Exception {
    archive(WRITES).writeIfHarmless(GIB, reports::add);
    assertEquals(List.of("java"), files());
  }

  @Test
  void pausesAfterThreeFailures() throws Exception {
    ClassArchive failing = archive("exit 1");
    for (int i = 0; i < 3; i++) {
      assertThrows(IOException.class, () -> failing.writeIfHarmless(2 * GIB, reports::add));
    }
    ClassArchive working = archive(WRITES);
    working.writeIfHarmless(2 * GIB, reports::add);
    assertFalse(files().contains("all-1-5.jsa"));
    Files.setLastModifiedTime(folder.resolve("writer.lock"), FileTime.fromMillis(0));
    working.writeIfHarmless(2 * GIB, reports::add);
    assertTrue(files().contains("all-1-5.jsa"));
  }

  @Test
  void aClosedWriterIsKilledAndHasSeenNoSettings() throws Exception {
    Path log = folder.resolve("log");
    String script = "echo \"$$ ${HOME:-none}\"; exec sleep 600";
    TiedProcess writer = new TiedProcess(List.of("sh", "-c", script), folder, log);
    await().until(() -> Files.readString(log).endsWith(" none\n"));
    ProcessHandle command =
        ProcessHandle.of(Long.parseLong(Files.readString(log).split(" ", 2)[0])).orElseThrow();
    writer.close();
    assertFalse(writer.endsWithin(Duration.ofMinutes(1), Set.of(0)));
    assertFalse(command.isAlive());
  }

  @Test
  void aContainersLimitBoundsTheSpareMemory() {
    List<String> host = List.of("MemTotal:  8388608 kB", "MemAvailable:  4194304 kB");
    assertEquals(4 * GIB, SpareMemory.bytes(host, 8 * GIB, GIB));
    assertEquals(GIB, SpareMemory.bytes(host, 2 * GIB, GIB));
    assertEquals(2 * GIB, SpareMemory.bytes(List.of(), 8 * GIB, GIB));
  }

  private ClassArchive archive(String jvm) throws IOException, InterruptedException {
    return new ClassArchive(folder.resolve("all-1"), Scripts.write(folder.resolve("java"), jvm));
  }

  private List<String> files() throws IOException {
    try (Stream<Path> files = Files.list(folder)) {
      return files.map(it -> it.getFileName().toString()).sorted().toList();
    }
  }
}
