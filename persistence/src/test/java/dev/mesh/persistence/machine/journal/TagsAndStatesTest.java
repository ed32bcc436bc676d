package dev.mesh.persistence.machine.journal;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.persistence.machine.journal.JournalAnswer.Status;
import dev.mesh.persistence.machine.journal.JournalQuery.SlicesPage;
import dev.mesh.protocols.Bytes;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks the rows that tags and durable states leave in a group. */
class TagsAndStatesTest {
  private static final String ID = "Cart|1";

  private LocalGroup group;
  private MachineProbe probe;

  @BeforeEach
  void open(@TempDir Path folder) {
    group = new LocalGroup(folder);
    probe = new MachineProbe(group.machine);
  }

  @AfterEach
  void close() {
    group.close();
  }

  private static JournalCommand append(long epoch, long first, String tag) {
    List<EventTag> tags = List.of(new EventTag(0, tag), new EventTag(1, tag));
    return JournalCommand.Append.of(ID, epoch, "w", first, MachineProbe.rows("a", "b"), tags);
  }

  private static JournalCommand replace(long revision, String tag) {
    return new JournalCommand.ReplaceState(
        ID, revision, UUID.randomUUID(), MachineProbe.rows("state").get(0), Optional.of(tag));
  }

  /** Reads the sequence numbers under a tag, in pages of one event. */
  private List<Long> tagged(String tag) {
    List<Long> found = new ArrayList<>();
    SlicesPage page = new SlicesPage(0, Long.MAX_VALUE, List.of(), Optional.empty());
    while (page.through() < page.last()) {
      page = SlicesPage.decode(probe.ask(new JournalQuery.Tagged(tag, page.through(), 1)));
      page.events().forEach(event -> found.add(event.seqNr()));
    }
    return found;
  }

  private int storedBytes() {
    return probe.dump().stream().mapToInt(Bytes::length).sum();
  }

  @Test
  void aRepeatedAppendIsListedOnce() {
    JournalCommand append = append(probe.claim(ID), 1, "red");
    probe.apply(append);
    probe.apply(append);
    assertEquals(List.of(1L, 2L), tagged("red"));
    assertEquals(List.of(), tagged("re"));
  }

  @Test
  void deletingEventsDeletesTheirTags() {
    long epoch = probe.claim(ID);
    probe.append(ID, epoch, "w", 1, "untagged");
    probe.apply(new JournalCommand.DeleteTo(ID, epoch, 1));
    int empty = storedBytes();

    probe.apply(append(epoch, 2, "red"));
    probe.apply(new JournalCommand.DeleteTo(ID, epoch, 2));
    assertEquals(List.of(3L), tagged("red"));
    probe.apply(new JournalCommand.DeleteTo(ID, epoch, 3));
    assertEquals(empty, storedBytes());
  }

  @Test
  void aTagThatIsTooLongChangesNothing() {
    long epoch = probe.claim(ID);
    int before = storedBytes();
    assertEquals(Status.DAMAGED, probe.apply(append(epoch, 1, "x".repeat(65_536))).status());
    assertEquals(Status.DAMAGED, probe.apply(replace(1, "x".repeat(65_536))).status());
    assertEquals(before, storedBytes());
  }

  @Test
  void aStateKeepsOnlyItsLastRevision() {
    probe.apply(replace(1, "old"));
    int one = storedBytes();
    probe.applyAll(List.of(replace(2, "old").encode(), replace(3, "new").encode()));
    assertEquals(one, storedBytes());
    assertEquals(List.of(), tagged(StateNames.stored("old")));
    assertEquals(List.of(3L), tagged(StateNames.stored("new")));
  }

  @Test
  void aLateCopyOfAWriteDoesNotReplaceANewerState() {
    JournalCommand first = replace(1, "");
    probe.apply(first);
    probe.apply(replace(2, ""));
    assertEquals(Status.DONE, probe.apply(first).status());
    probe.apply(replace(3, ""));
    assertEquals(Status.CONFLICT, probe.apply(first).status());
    assertEquals(3, probe.state(StateNames.stored(ID)).highestSeqNr());
  }
}
