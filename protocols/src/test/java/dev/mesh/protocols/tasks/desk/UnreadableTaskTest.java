package dev.mesh.protocols.tasks.desk;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.UnreadableCommandException;
import dev.mesh.protocols.tasks.ledger.Change;
import dev.mesh.protocols.tasks.ledger.LedgerEntry;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.spec.LedgerId;
import dev.mesh.protocols.tasks.spec.Stamp;
import dev.mesh.protocols.tasks.spec.TaskContent;
import dev.mesh.protocols.tasks.spec.TaskSpec;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests a task that a later build has encoded. */
class UnreadableTaskTest {
  private static final TaskSpec SPEC = DeskFixture.spec(0, 0, Long.MAX_VALUE);

  private final DeskFixture desk = new DeskFixture();

  /** Returns specs with an unknown flag, an unknown field, and an unknown way of placement. */
  static Stream<Bytes> specsOfALaterBuild() {
    Bytes known = TaskContent.of(SPEC, Bytes.EMPTY).spec();
    byte[] flag = known.toArray();
    flag[0] = 0x40;
    byte[] way = known.toArray();
    way[way.length - 1] = 99;
    return Stream.of(
        Bytes.wrap(flag), new BinaryWriter(64).append(known).u8(0).done(), Bytes.wrap(way));
  }

  @ParameterizedTest
  @MethodSource("specsOfALaterBuild")
  void theLeaderKeepsItOutOfTheLog(Bytes spec) {
    desk.call(
        new Call.Submit(desk.nextCall(), "new", new TaskContent(1, spec, Bytes.EMPTY), false));
    String message = assertInstanceOf(Answer.Refused.class, desk.answers.get(0)).message();
    assertTrue(message.startsWith("the ledger's leader cannot read task 'new'"), message);
    assertFalse(desk.state.isKnown("new"));
  }

  @ParameterizedTest
  @MethodSource("specsOfALaterBuild")
  void aReplicaStopsIfItIsCommitted(Bytes spec) {
    LedgerEntry entry = new LedgerEntry(64);
    entry.add(new Change.Submit("new", new TaskContent(1, spec, Bytes.EMPTY), Optional.empty()));
    assertThrows(
        UnreadableCommandException.class,
        () -> desk.state.apply(entry.toBytes(Stamp.ZERO, LedgerId.ONLY)));
  }
}
