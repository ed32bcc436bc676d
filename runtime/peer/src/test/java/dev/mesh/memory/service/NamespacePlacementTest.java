package dev.mesh.memory.service;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.MeshOfOne;
import dev.mesh.backup.BackupFolder;
import dev.mesh.backup.Manifest;
import dev.mesh.backup.Restore;
import dev.mesh.memory.Change;
import dev.mesh.memory.Memory;
import dev.mesh.persistence.OpenCalls;
import dev.mesh.persistence.ReplicatedLog;
import dev.mesh.persistence.ReplicatedLog.Applied;
import dev.mesh.persistence.ReplicatedLogException;
import dev.mesh.persistence.ReplicatedLogExtension;
import dev.mesh.persistence.Stages;
import dev.mesh.persistence.machine.directory.DirectoryQuery;
import dev.mesh.persistence.machine.directory.FeatureGate;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Build;
import dev.mesh.protocols.directory.Directory;
import dev.mesh.protocols.directory.InitialDirectory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.apache.pekko.stream.javadsl.Sink;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class NamespacePlacementTest {
  private static final List<String> NAMES =
      IntStream.range(8, 14).mapToObj(i -> "tenant-" + i).toList();

  // The groups of these names, computed by another program. Stored data depends on both lists.
  private static final List<Integer> BY_SLICE = List.of(12, 12, 11, 11, 11, 11);
  private static final List<Integer> SPREAD = List.of(10, 3, 8, 11, 15, 1);

  @TempDir private Path folder;

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 16, 100, 1024})
  void numberedNamesFillAllGroupsAboutEqually(int groups) {
    Directory mesh =
        InitialDirectory.directory(List.of(new PeerId("a")), groups).startingAt(Build.LEVEL_2);
    for (String pattern : List.of("tenant-%d", "%d", "output-job-%06d", "eu/%d/orders")) {
      int[] names = new int[groups];
      for (int i = 0; i < 100 * groups; i++) {
        names[NamespacePlacement.groupOf(pattern.formatted(i), mesh).value() - 1]++;
      }
      // Five standard deviations of a random choice.
      assertTrue(IntStream.of(names).allMatch(it -> Math.abs(it - 100) < 50), pattern);
    }
  }

  @Test
  void aNewMeshSpreadsItsNamespacesAndItsRestoredCopyFindsThem() throws Exception {
    Path backup;
    try (MeshOfOne app = MeshOfOne.start(folder.resolve("first"), "")) {
      Memory early = app.mesh().memory(NAMES.get(0)); // before the founding
      CompletionStage<Change> seen =
          early
              .watch("")
              .filter(it -> it.kind() == Change.Kind.PUT)
              .runWith(Sink.head(), app.system());
      write(app);
      assertEquals("key", Stages.await(seen).key());
      backup = checkAndBackUp(app, SPREAD);
    }
    checkRestored(backup, SPREAD);
  }

  @Test
  @Tag("long")
  void anOlderMeshKeepsItsGroupsThroughAnUpgradeAndRestores() throws Exception {
    Path atLevel1;
    try (MeshOfOne app = MeshOfOne.start(folder.resolve("first"), "")) {
      FeatureGate.get(app.system()).imitate(new Build("old", 1, 1), UnaryOperator.identity());
      write(app);
      atLevel1 = checkAndBackUp(app, BY_SLICE);
    }
    Path atLevel2;
    try (MeshOfOne app = MeshOfOne.start(folder.resolve("first"), "")) {
      Stages.await(app.mesh().ready());
      await().until(() -> FeatureGate.get(app.system()).level() >= Build.LEVEL_2);
      atLevel2 = checkAndBackUp(app, BY_SLICE);
    }
    checkRestored(checkRestored(atLevel1, BY_SLICE), BY_SLICE);
    checkRestored(atLevel2, BY_SLICE);
  }

  @Test
  void aPeerWithoutTheDirectoryWaitsForTheFoundingWithinItsLimit() throws Exception {
    try (MeshOfOne app = MeshOfOne.start(folder, "")) {
      Stages.await(app.mesh().ready());
      ReplicatedLog real = ReplicatedLogExtension.get(app.system()).log();
      assertEquals(
          SPREAD.get(0), Stages.await(findAfter(2, Duration.ofMinutes(1), real, app)).value());
      assertThrows(
          ReplicatedLogException.class, () -> Stages.await(findAfter(2, Duration.ZERO, real, app)));
    }
  }

  /** Finds a group with a log whose first answers are from before the founding. */
  private static CompletionStage<GroupId> findAfter(
      int answers, Duration limit, ReplicatedLog real, MeshOfOne app) {
    AtomicInteger left = new AtomicInteger(answers);
    ReplicatedLog early =
        new ReplicatedLog() {
          @Override
          public CompletionStage<Applied> propose(GroupId group, Bytes command) {
            throw new AssertionError("a placement only reads");
          }

          @Override
          public CompletionStage<Long> readIndex(GroupId group) {
            return real.readIndex(group);
          }

          @Override
          public CompletionStage<Bytes> query(GroupId group, long atLeast, Bytes query) {
            return real.query(
                group,
                atLeast,
                left.getAndDecrement() > 0 ? new DirectoryQuery(Long.MAX_VALUE).encode() : query);
          }
        };
    return new NamespacePlacement(() -> Directory.EMPTY, early, OpenCalls.get(app.system()), limit)
        .find(NAMES.get(0));
  }

  private static void write(MeshOfOne app) throws InterruptedException {
    Stages.await(app.mesh().ready());
    Stages.await(Stages.each(NAMES, name -> app.mesh().memory(name).add("key", 1)));
  }

  private Path checkRestored(Path backup, List<Integer> groups) throws Exception {
    Path data = Files.createTempDirectory(folder, "restored");
    Restore.into(data, "new", backup);
    try (MeshOfOne app = MeshOfOne.start(data, "")) {
      Stages.await(app.mesh().ready());
      return checkAndBackUp(app, groups);
    }
  }

  private Path checkAndBackUp(MeshOfOne app, List<Integer> groups) throws Exception {
    assertEquals(
        groups,
        Stages.await(
            Stages.each(
                NAMES, name -> app.mesh().memory(name).usage().thenApply(it -> it.group()))));
    for (String name : NAMES) {
      assertTrue(Stages.await(app.mesh().memory(name).get("key")).isPresent(), name);
    }
    Path backup = app.mesh().backUp(folder.resolve("backups"));
    Manifest manifest = BackupFolder.manifestOf(backup);
    assertEquals(manifest.level() < Build.LEVEL_2, manifest.warning().isPresent());
    return backup;
  }
}
