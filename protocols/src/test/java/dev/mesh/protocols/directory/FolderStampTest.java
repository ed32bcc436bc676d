package dev.mesh.protocols.directory;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Directory.PeerEntry;
import dev.mesh.protocols.directory.Directory.PeerStatus;
import dev.mesh.protocols.simulation.SeededRandom;
import dev.mesh.protocols.simulation.Seeds;
import java.util.Collections;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class FolderStampTest {
  private static final PeerId SELF = new PeerId("self");
  private static final long MINUTE = 60_000;

  /**
   * Simulates a peer and its stamp in the directory. The peer's process can crash, and its folder
   * can be copied and restored.
   */
  private static final class Machine {
    private final SeededRandom random;
    private long folder;
    private long directory;
    private long copy;
    private long now;
    private FolderStamp stamp = new FolderStamp(SELF, 0);

    Machine(SeededRandom random) {
      this.random = random;
    }

    void start() {
      stamp = new FolderStamp(SELF, folder);
    }

    void restore() {
      folder = copy;
      start();
    }

    /** Runs the peer for a while, and returns whether the directory has refused a stamp. */
    boolean live() {
      now += random.below((int) MINUTE);
      OptionalLong next = stamp.nextToRecord(now, registry(PeerStatus.ACTIVE, directory));
      if (next.isEmpty()) {
        return false;
      }
      folder = next.getAsLong();
      if (random.chance(20)) {
        start(); // a crash before the stamp is recorded
        return false;
      } else if (registry(PeerStatus.ACTIVE, directory).objection(SELF, folder).isPresent()) {
        return true;
      }
      directory = folder;
      if (random.chance(20)) {
        stamp.onNoAnswer();
      } else {
        stamp.onRecorded(now, registry(PeerStatus.ACTIVE, directory));
      }
      return false;
    }
  }

  private static Directory registry(PeerStatus state, long stamp) {
    Map<PeerId, PeerEntry> self = Map.of(SELF, new PeerEntry("here:1", "north", state, stamp));
    return new Directory(1, 1, new TreeMap<>(self), Collections.emptySortedMap());
  }

  private static Directory withoutSelf() {
    return new Directory(2, 1, Collections.emptySortedMap(), Collections.emptySortedMap());
  }

  @Test
  void refusesOnlyOutdatedFoldersAndDoesSoBeforeTheirStampAdvances() {
    int[] found = {0};
    Seeds.run(
        200,
        seed -> {
          SeededRandom random = new SeededRandom(seed);
          Machine machine = new Machine(random.fork());
          for (int i = 0; i < 200; i++) {
            assertFalse(machine.live(), "a good folder is refused");
            if (random.chance(5)) {
              machine.copy = machine.folder;
            } else if (random.chance(10)) {
              machine.start();
            }
          }
          boolean isOlder = machine.copy < machine.directory;
          machine.restore();
          for (int i = 0; i < 20; i++) {
            if (machine.live()) {
              assertEquals(machine.copy, machine.folder);
              found[0]++;
              assertTrue(isOlder);
              return machine.now;
            }
          }
          assertFalse(isOlder, "an older copy goes unnoticed");
          return machine.now;
        });
    assertTrue(found[0] > 50, found[0] + " older copies");
  }

  @Test
  void recordsAStampAtStartAndThenEveryMinute() {
    FolderStamp stamp = new FolderStamp(SELF, 4);
    Directory directory = registry(PeerStatus.ACTIVE, 4);
    assertEquals(OptionalLong.of(4), stamp.nextToRecord(0, directory));
    assertEquals(OptionalLong.empty(), stamp.nextToRecord(0, directory));
    stamp.onRecorded(0, directory);
    assertEquals(OptionalLong.of(5), stamp.nextToRecord(0, directory));
    stamp.onRecorded(0, directory);
    assertEquals(OptionalLong.empty(), stamp.nextToRecord(MINUTE - 1, directory));
    assertEquals(OptionalLong.of(6), stamp.nextToRecord(MINUTE, directory));
  }

  @Test
  void recordsNoStampBeforeThePeerIsRegistered() {
    assertEquals(OptionalLong.empty(), new FolderStamp(SELF, 0).nextToRecord(0, withoutSelf()));
  }

  @Test
  void recordsNoStampAfterThePeerHasLeft() {
    FolderStamp stamp = new FolderStamp(SELF, 4);
    Directory leaving = registry(PeerStatus.LEAVING, 4);
    stamp.nextToRecord(0, leaving);
    stamp.onRecorded(0, leaving);
    stamp.nextToRecord(0, leaving);
    stamp.onRecorded(0, leaving);
    assertEquals(OptionalLong.empty(), stamp.nextToRecord(2 * MINUTE, withoutSelf()));
  }
}
