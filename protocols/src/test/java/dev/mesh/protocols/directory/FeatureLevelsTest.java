package dev.mesh.protocols.directory;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.BinaryReader.MalformedException;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.FeatureLevels.Report;
import dev.mesh.protocols.simulation.SeededRandom;
import dev.mesh.protocols.simulation.Seeds;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

class FeatureLevelsTest {
  private static final PeerId A = new PeerId("a");
  private static final PeerId B = new PeerId("b");
  private static final Set<PeerId> BOTH = Set.of(A, B);
  private static final Build OLD = new Build("1.0", 1, 1);
  private static final Build NEW = new Build("2.0", 1, 2);

  private FeatureLevels levels = FeatureLevels.BASE;

  private void report(PeerId peer, Build build) {
    levels = levels.afterReport(new Report(peer, build, Report.NO_ROUND), BOTH);
  }

  private void confirm(PeerId peer) {
    levels = levels.afterReport(new Report(peer, NEW, levels.raise().round()), BOTH);
  }

  private void beginRaise() {
    report(A, NEW);
    report(B, NEW);
  }

  private Directory directory() {
    Directory initial = InitialDirectory.directory(BOTH, 1);
    return new Directory(1, 1, initial.peers(), initial.groups(), levels);
  }

  @Test
  void risesWhenAllPeersHaveReportedAndConfirmed() {
    report(A, NEW);
    assertFalse(levels.isRising(), "b has not reported");
    assertEquals(List.of(B), levels.behind(BOTH));
    report(B, NEW);
    confirm(A);
    assertEquals(1, levels.current());
    confirm(B);
    assertEquals(2, levels.current());
    assertFalse(levels.isRising());
  }

  @Test
  void risesWithoutAPeerThatHasLeft() {
    beginRaise();
    confirm(A);
    assertEquals(2, levels.withPeers(Set.of(A)).current());
    assertEquals(Set.of(A), levels.withPeers(Set.of(A)).builds().keySet());
  }

  @Test
  void endsARaiseWhenAPeerGoesBack() {
    beginRaise();
    confirm(A);
    BuildReporter back = new BuildReporter(B, OLD);
    assertEquals(Optional.empty(), back.objection(directory(), 1));
    assertEquals(1, back.promise(directory()));
    levels = levels.afterReport(back.report(directory()).orElseThrow(), BOTH);
    assertFalse(levels.isRising());
    assertEquals(1, new BuildReporter(A, NEW).promise(directory()), "a may go back, too");
  }

  @Test
  void refusesTheOldBuildOnAFolderThatHasConfirmed() {
    beginRaise();
    int promised = new BuildReporter(A, NEW).promise(directory());
    String why = new BuildReporter(A, OLD).objection(directory(), promised).orElseThrow();
    assertTrue(why.contains("level 2") && why.contains("start the newer build again"), why);
  }

  @Test
  void ignoresAConfirmationFromBeforeAHold() {
    beginRaise();
    Report late = new BuildReporter(A, NEW).report(directory()).orElseThrow();
    levels = levels.withHold(true, BOTH);
    assertFalse(levels.isRising());
    levels = levels.withHold(false, BOTH).afterReport(late, BOTH);
    confirm(B);
    assertEquals(1, levels.current());
  }

  @Test
  void theOriginSurvivesARaiseAndAddsNoFieldThatAnOlderBuildCouldNotRead() {
    beginRaise();
    BOTH.forEach(this::confirm);
    assertEquals(2, levels.current());
    assertEquals(1, Directory.fromBytes(directory().toBytes()).levels().origin());

    Directory founded = directory().startingAt(2);
    assertEquals(2, Directory.fromBytes(founded.toBytes()).levels().origin());
    assertEquals(founded, Directory.fromBytes(founded.toBytes()));
    assertEquals(directory().startingAt(2, 1).toBytes().length(), founded.toBytes().length());
  }

  @Test
  void refusesBuildsThatAreTooOldOrTooNew() {
    levels = FeatureLevels.at(2);
    String old = new BuildReporter(A, OLD).objection(directory(), 1).orElseThrow();
    assertTrue(old.contains("up to 1, not level 2; run a newer build"), old);
    String ahead = new BuildReporter(A, new Build("9", 3, 4)).objection(directory(), 2).get();
    assertTrue(ahead.contains("from 3 on, not level 2; run an earlier build first"), ahead);
    report(A, OLD);
    assertEquals(FeatureLevels.at(2), levels);
  }

  @Test
  void readsADirectoryWithoutLevelsAtTheBaseLevel() {
    BinaryWriter stored = new BinaryWriter(64).u8(1).i64(7).i32(4);
    stored.i32(1).text("a").text("host:1").text("north").u8(1).i64(3).i32(0);
    Directory read = Directory.fromBytes(stored.done());
    assertEquals(Set.of(A), read.peers().keySet());
    assertEquals(FeatureLevels.BASE, read.levels());
  }

  @Test
  void namesTheRemedyForADirectoryOfANewerBuild() {
    Bytes newer = new BinaryWriter(1).u8(2).done();
    String why =
        assertThrows(MalformedException.class, () -> Directory.fromBytes(newer)).getMessage();
    assertTrue(why.contains("run the build that the other peers run"), why);
  }

  @Test
  void noPeerEverRunsABuildThatLacksTheLevel() {
    Seeds.run(
        500,
        seed -> {
          UpgradeSimulation mesh = new UpgradeSimulation(new SeededRandom(seed));
          for (int step = 0; step < 500; step++) {
            mesh.step();
          }
          mesh.assertUpgradeCompletes();
          return mesh.hash();
        });
  }
}
