package dev.mesh.protocols.decision;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.mesh.protocols.BinaryReader.MalformedException;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.decision.DecisionCommand.Propose;
import dev.mesh.protocols.decision.DecisionCommand.Vote;
import dev.mesh.protocols.pbft.message.ReplicaSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

/** Tests that the bytes of commands, answers and tables mean the same to every replica. */
@Isolated("one test changes the default locale")
class DecisionFormatTest {
  private static final PeerId ANN = new PeerId("ann");
  private static final ReplicaSet GROUP =
      new ReplicaSet(Bytes.EMPTY, Stream.of("ann", "b", "c", "d").map(PeerId::new).toList());

  private static Motion motion(Optional<String> type, String body, double threshold) {
    return new Motion("", type, body, List.of("ann", "anna"), threshold, 1, 1_000);
  }

  /** Runs commands that are refused in different ways, and returns the answers as they are sent. */
  private static List<Bytes> refusals() {
    ByzantineDecisionTable table = new ByzantineDecisionTable(GROUP);
    DecisionAnswer opened = table.apply(ANN, new Propose(motion(Optional.empty(), "", 1)));
    String id = ((DecisionAnswer.Found) opened).decision().id();
    table.apply(ANN, new Vote(id, "ann", true, 2));
    return Stream.of(
            table.apply(ANN, new Propose(motion(Optional.empty(), "x".repeat(66_000), 1))),
            table.apply(ANN, new Propose(motion(Optional.of("deploy"), "", 1))),
            table.apply(ANN, new Vote("other", "ann", true, 2)),
            table.apply(ANN, new Vote(id, "ann", false, 2)),
            table.apply(new PeerId("anne"), new Vote(id, "anne", true, 2)),
            table.apply(new PeerId("anna"), new Vote(id, "anna", true, 1_000)))
        .map(DecisionAnswer::toBytes)
        .toList();
  }

  @Test
  void theCallerWordsARefusal() {
    List<String> messages =
        refusals().stream()
            .map(it -> ((DecisionAnswer.Refused) DecisionAnswer.fromBytes(it)).message())
            .map(it -> it.replaceAll("pbft-[0-9a-f]+", "ID"))
            .toList();
    assertEquals(
        List.of(
            "the proposal has 66121 bytes, more than 65536; store its body elsewhere and propose the name",
            "a motion with a type must need the approval of 2 replicas; name more replicas as voters, or raise the threshold",
            "there is no decision 'other', or it is no longer kept",
            "'ann' has voted for decision 'ID' already, and a vote cannot be changed",
            "'anne' may not vote on decision 'ID'; did you mean 'ann'?",
            "the deadline of decision 'ID', 1970-01-01T00:00:01Z, has passed"),
        messages);
  }

  @Test
  void answersHaveNoWordsAndAreEqualInAllLocales() {
    List<Bytes> usual = refusals();
    usual.forEach(answer -> assertFalse(answer.asUtf8().contains(" "), answer.asUtf8()));
    Locale before = Locale.getDefault();
    Locale.setDefault(Locale.forLanguageTag("tr-TR-u-nu-arab"));
    try {
      assertEquals(usual, refusals());
    } finally {
      Locale.setDefault(before);
    }
  }

  /** Stored tables were filled by this formula, and stored commands name these ids. */
  @Test
  void theSizeAndTheIdOfAMotionNeverChange() {
    Motion motion = motion(Optional.of("deploy"), "gr\u00fcn", 1);
    assertEquals(67, motion.bytes());
    DecisionAnswer opened =
        new ByzantineDecisionTable(GROUP).apply(ANN, new Propose(motion(Optional.empty(), "", 1)));
    assertEquals(
        "pbft-4a7955e3e5ccb87a242a79900cbf17fc7eac80a1a9fad54c0f4bc08d0ffe7057",
        ((DecisionAnswer.Found) opened).decision().id());
  }

  @Test
  void readsNoCommandOrTableWithAnUnknownField() {
    Bytes command = longer(new Propose(motion(Optional.empty(), "", 1)).toBytes());
    assertThrows(MalformedException.class, () -> DecisionCommand.fromBytes(command));
    Bytes table = longer(new DecisionTable().toBytes());
    assertThrows(MalformedException.class, () -> DecisionTable.fromBytes(table));
  }

  private static Bytes longer(Bytes bytes) {
    return new BinaryWriter(64).append(bytes).u8(0).done();
  }
}
