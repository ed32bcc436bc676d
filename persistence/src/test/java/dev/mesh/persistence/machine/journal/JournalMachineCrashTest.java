package dev.mesh.persistence.machine.journal;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.persistence.machine.StateMachine;
import dev.mesh.persistence.machine.journal.JournalAnswer.Status;
import dev.mesh.persistence.store.Store;
import dev.mesh.persistence.store.StoreFixtures;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.GroupId;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.random.RandomGenerator;
import java.util.random.RandomGeneratorFactory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Applies random commands, with a crash at a random entry, and compares with a simple model. */
class JournalMachineCrashTest {
  private static final int ENTRIES = 400;

  @TempDir Path folder;

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3, 4, 5})
  void replayAfterACrashGivesTheSameState(long seed) {
    RandomLog random = new RandomLog(seed);
    int crashAt = random.random.nextInt(ENTRIES);
    List<List<Bytes>> log = new ArrayList<>();
    List<Bytes> expected;
    Path copy = folder.resolve("copy");
    try (Store store = Store.open(folder.resolve("original"), StoreFixtures.settings())) {
      MachineProbe probe = new MachineProbe(withTinyCache(store));
      for (int i = 0; i < ENTRIES; i++) {
        List<JournalCommand> commands = random.entry();
        log.add(commands.stream().map(JournalCommand::encode).toList());
        random.check(commands, probe.applyAll(log.get(i)));
        if (i == crashAt) {
          StoreFixtures.killedCopy(folder.resolve("original"), copy);
        }
      }
      random.checkEvents(probe);
      expected = probe.dump();
    }
    try (Store store = Store.open(copy, StoreFixtures.settings())) {
      MachineProbe probe = new MachineProbe(withTinyCache(store));
      int done = (int) probe.machine.appliedIndex();
      assertTrue(done <= crashAt + 1, done + " of " + crashAt);
      log.subList(done, ENTRIES).forEach(probe::applyAll);
      assertEquals(expected, probe.dump());
      random.checkEvents(probe);
    }
  }

  @Test
  void keepsGroupsInOneStoreApart() {
    try (Store store = Store.open(folder, StoreFixtures.settings())) {
      MachineProbe one = new MachineProbe(LocalGroup.open(store, new GroupId(1)));
      MachineProbe two = new MachineProbe(LocalGroup.open(store, new GroupId(2)));
      one.append("id", one.claim("id"), "w", 1, "a");
      assertEquals(1, one.events("id").size()); // a query waits for the queued writes of its group
      assertEquals(0, two.machine.appliedIndex());
      assertEquals(List.of(), two.events("id"));
      assertEquals(2, LocalGroup.open(store, new GroupId(1)).appliedIndex());
    }
  }

  /** Opens a machine with a cache so small that most actor states are read from the store. */
  private static StateMachine withTinyCache(Store store) {
    return LocalGroup.open(store, GroupId.META, 2);
  }

  /** Generates random commands, both valid and invalid, and holds the expected state. */
  private static final class RandomLog {
    private static final List<String> IDS = List.of("a", "b", "c", "d", "e");

    private static final class Expected {
      final TreeMap<Long, Bytes> events = new TreeMap<>();
      final List<JournalCommand> sent = new ArrayList<>();
      long epoch;
      long highest;
      long deletedTo;
    }

    final RandomGenerator random;
    private final Map<String, Expected> actors = new HashMap<>();

    RandomLog(long seed) {
      random = RandomGeneratorFactory.of("L64X128MixRandom").create(seed);
      IDS.forEach(id -> actors.put(id, new Expected()));
    }

    List<JournalCommand> entry() {
      List<JournalCommand> commands = new ArrayList<>();
      int count = 1 + random.nextInt(4);
      for (int i = 0; i < count; i++) {
        // At most one command for each id, because the expected state is updated once per entry.
        JournalCommand command = command(IDS.get((random.nextInt(2) + 2 * i) % IDS.size()));
        if (commands.stream()
            .noneMatch(other -> other.persistenceId().equals(command.persistenceId()))) {
          commands.add(command);
          actors.get(command.persistenceId()).sent.add(command);
        }
      }
      return commands;
    }

    private JournalCommand command(String id) {
      Expected actor = actors.get(id);
      long epoch = random.nextInt(8) == 0 ? actor.epoch - 1 : actor.epoch;
      int kind = random.nextInt(20);
      if (kind < 3) {
        return new JournalCommand.Claim(id, new UUID(random.nextLong(), random.nextLong()), epoch);
      } else if (kind < 5 && !actor.sent.isEmpty()) {
        return actor.sent.get(
            actor.sent.size() - 1 - random.nextInt(Math.min(3, actor.sent.size())));
      } else if (kind < 6) {
        return new JournalCommand.DeleteTo(id, epoch, actor.highest - random.nextInt(4));
      } else if (kind < 8) {
        Bytes bytes = Bytes.utf8("snapshot-" + random.nextInt());
        SnapshotKey key =
            new SnapshotKey(actor.highest, new UUID(random.nextLong(), random.nextLong()));
        return new JournalCommand.SaveSnapshotPart(
            id,
            epoch,
            key,
            random.nextInt(1000),
            0,
            1 + random.nextInt(2),
            JournalCommand.SaveSnapshotPart.checksumOf(bytes),
            bytes);
      }
      String[] events = new String[1 + random.nextInt(3)];
      for (int i = 0; i < events.length; i++) {
        events[i] = "event-" + random.nextInt();
      }
      long first = actor.highest + 1 + (random.nextInt(8) == 0 ? random.nextInt(-2, 3) : 0);
      return MachineProbe.command(id, epoch, random.nextInt(9) == 0 ? "v" : "w", first, events);
    }

    void check(List<JournalCommand> commands, List<JournalAnswer> answers) {
      for (int i = 0; i < commands.size(); i++) {
        check(commands.get(i), answers.get(i));
      }
    }

    private void check(JournalCommand command, JournalAnswer answer) {
      Expected actor = actors.get(command.persistenceId());
      boolean done = answer.status() == Status.DONE;
      if (command instanceof JournalCommand.Claim && done) {
        assertTrue(answer.epoch() == actor.epoch || answer.epoch() == actor.epoch + 1);
        actor.epoch = answer.epoch();
      } else if (command instanceof JournalCommand.Append it && done) {
        assertEquals(actor.epoch, it.epoch());
        accept(it, actor);
      } else if (command instanceof JournalCommand.DeleteTo it && done) {
        actor.deletedTo = Math.max(actor.deletedTo, Math.min(it.toSeqNr(), actor.highest));
        actor.events.headMap(actor.deletedTo, true).clear();
      }
      assertEquals(actor.epoch, answer.epoch());
      assertEquals(actor.highest, answer.highestSeqNr());
      assertEquals(actor.deletedTo, answer.deletedTo());
    }

    /** Checks that new events follow without a gap and that repeated ones are equal. */
    private static void accept(JournalCommand.Append append, Expected actor) {
      assertTrue(append.firstSeqNr() <= actor.highest + 1);
      long seqNr = append.firstSeqNr();
      for (Bytes event : append.events()) {
        if (seqNr > actor.highest) {
          actor.events.put(seqNr, event);
        } else if (seqNr > actor.deletedTo) {
          assertEquals(actor.events.get(seqNr), event);
        }
        seqNr++;
      }
      actor.highest = Math.max(actor.highest, seqNr - 1);
    }

    void checkEvents(MachineProbe probe) {
      Map<String, List<Bytes>> inCommitOrder = probe.inCommitOrder(100);
      actors.forEach((id, actor) -> {
        assertEquals(List.copyOf(actor.events.values()), inCommitOrder.getOrDefault(id, List.of()));
        assertEquals(
            List.copyOf(actor.events.values()),
            probe.replay(id, 1, actor.highest, Integer.MAX_VALUE).rows());
        assertEquals(actor.highest, probe.state(id).highestSeqNr());
      });
    }
  }
}
