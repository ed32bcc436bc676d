package dev.mesh.protocols.tasks.desk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Build;
import dev.mesh.protocols.tasks.data.LargeValue;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.ledger.KeyPlace;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.messages.ContentCall;
import dev.mesh.protocols.tasks.messages.KeyCall;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.protocols.tasks.spec.Serial;
import dev.mesh.protocols.tasks.spec.TaskContent;
import dev.mesh.protocols.tasks.spec.WorkerId;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.LongFunction;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The space of keys where {@code TaskSimulationTest} cannot see it: at bounds, and after 0.4. */
class KeySpaceTest {
  private static final WorkerId A = DeskFixture.A;

  /** Ended tasks have 1 MiB, and their large values less than 2 MiB. */
  private final DeskFixture desk = new DeskFixture(DeskFixture.settings(2 << 20));

  @BeforeEach
  void beginAtLevel3() {
    desk.level = Build.LEVEL_3;
    desk.offer(A, 1);
  }

  private Answer call(LongFunction<Call> call) {
    desk.call(call.apply(desk.nextCall()));
    return desk.answers.get(0);
  }

  private void submit(String id, String payload) {
    SpecBuilder spec = DeskFixture.spec();
    desk.submit(id, Serial.keyOf(id).map(spec::key).orElse(spec).build(), payload);
  }

  private void fail(String id, String payload) {
    submit(id, payload);
    desk.end(A, desk.award(A), Outcome.FAILURE, "down");
  }

  /** Uploads a value of 250 KB, and returns its reference. */
  private String upload(int number) {
    Bytes content = Bytes.utf8("%05d".formatted(number).repeat(50_000));
    LargeValue value = LargeValue.of(content);
    call(it -> new ContentCall.PutPiece(it, "t", "work", value.piece(content, 0)));
    return value.reference().asUtf8();
  }

  private void store(String id, int bytes) {
    submit(id, "");
    StepCommand state =
        new StepCommand.Store(EntryKind.NEXT_KEY_STATE.entry(), Bytes.utf8("x".repeat(bytes)));
    desk.end(A, desk.award(A), Outcome.SUCCESS, Bytes.EMPTY, state);
  }

  private Answer.KeySpace space() {
    return (Answer.KeySpace) call(KeyCall.GetKeySpace::new);
  }

  private Answer.Keys list(String prefix, boolean isBySize, Optional<KeyPlace> after, int limit) {
    return (Answer.Keys) call(it -> new KeyCall.ListKeys(it, prefix, isBySize, after, limit));
  }

  private long versionOf(String key) {
    return list(key, false, Optional.empty(), 1).keys().get(0).version();
  }

  private Answer delete(String key, long version) {
    return call(it -> new KeyCall.DeleteKeyState(it, key, version));
  }

  private static void assertConflict(String words, Answer answer) {
    Answer.Refused refusal = assertInstanceOf(Answer.Refused.class, answer);
    assertEquals(Answer.Reason.CONFLICT, refusal.reason());
    assertTrue(refusal.message().contains(words), refusal::message);
  }

  private boolean isKept(String id) {
    return desk.state.find(id).isPresent();
  }

  @ParameterizedTest
  @ValueSource(ints = {Build.LEVEL_2, Build.LEVEL_3})
  void blockedHeadsPushNoFailureOut(int blockedAtLevel) {
    desk.level = blockedAtLevel;
    for (int i = 0; i < 30; i++) {
      fail("k" + i + "~1", "x".repeat(100_000));
    }
    desk.level = Build.LEVEL_3;
    fail("payment", "4200");
    desk.pass(1);
    desk.restart();
    desk.pass(1);

    assertTrue(isKept("payment"));
    assertEquals(30, space().blockedBytes() / 100_000);
  }

  @Test
  void theVersionsOfStatesSkipThoseOfLostWrites() {
    desk.level = Build.LEVEL_4;
    store("k~1", 1);
    long floor = LostNumbersTest.loseWrites(desk);
    desk.offer(A, 1);
    store("k~2", 1);
    assertEquals(floor + 1, versionOf("k"));
  }

  @Test
  void theValuesOfBlockedHeadsPushNoFailureOut() {
    for (int i = 0; i < 12; i++) {
      fail("k" + i + "~1", upload(i));
    }
    fail("payment", upload(99));
    desk.pass(1);

    assertTrue(isKept("payment"));
  }

  @Test
  void aValueThatManyHeadsShareIsSparedOnce() {
    for (int i = 0; i < 20; i++) {
      fail("k" + i + "~1", upload(0));
    }
    for (int i = 1; i <= 12; i++) {
      fail("t" + i, upload(i));
      desk.pass(1);
    }

    assertEquals(List.of(false, true), List.of(isKept("t1"), isKept("t12")));
  }

  @Test
  void anIdleLedgerCountsTheStatesOfLevel2InLots() {
    desk.level = Build.LEVEL_2;
    for (int i = 10; i < 50; i++) {
      store("k" + i + "~1", 100_000);
    }
    desk.pass(10_000_000);
    desk.pass(10_000_000);
    desk.pass(10_000_000);
    assertTrue(space().isCounting());

    desk.level = Build.LEVEL_3;
    desk.pass(1);
    desk.entriesPerTurn = 1;
    desk.pass(1);
    assertEquals(10, desk.state.keys().states().count());
    desk.restart();
    desk.entriesPerTurn = Integer.MAX_VALUE;
    desk.offer(A, 1);
    assertConflict("no version yet", delete("k49", 0));
    store("k10~2", 1);
    store("k48~2", 1);
    desk.pass(1);

    assertEquals(
        new Answer.KeySpace(space().call(), 40, 3_800_002, 0, 0, 2 << 20, false),
        desk.answers.get(0));
  }

  @Test
  void aRepeatedDeletionSparesAnEqualStateThatCameLater() {
    store("k~1", 5);
    long version = versionOf("k");
    assertInstanceOf(Answer.Taken.class, delete("k", version));
    assertInstanceOf(Answer.Taken.class, delete("k", version));
    assertEquals(0, space().states());

    store("k~2", 5);

    assertConflict("its version is", delete("k", version));
    assertEquals(5, space().stateBytes());
  }

  @Test
  void aKeyWithAHeadKeepsItsState() {
    store("k~1", 5);
    long version = versionOf("k");
    TaskContent content = TaskContent.of(DeskFixture.spec().key("k").build(), Bytes.EMPTY);
    desk.receive(new Call.Submit(desk.nextCall(), "k~2", content, false));
    delete("k", version); // in the entry that gives the key its head
    assertConflict("task 'k~2' has the key", desk.answers.get(1));

    desk.end(A, desk.award(A), Outcome.FAILURE, "down");
    assertConflict("retry or skip", delete("k", version));
    assertEquals(5, space().stateBytes());
  }

  @Test
  void pagesOfSeveralLedgersMissNoKey() {
    List<String> keys = List.of("a1", "a2", "a3", "a4", "b1", "b2", "b3");
    keys.forEach(it -> store(it + "~1", 1 + keys.indexOf(it) % 3));
    List<String> found = new ArrayList<>();
    Optional<KeyPlace> after = Optional.empty();
    do {
      List<Answer.Keys> parts = List.of(list("a", true, after, 2), list("b", true, after, 2));
      Answer.Keys page = Answer.Keys.merge(parts, true, 2);
      page.keys().forEach(it -> found.add(it.key()));
      after = page.cutAfter();
    } while (after.isPresent());

    assertEquals(List.of("a3", "b2", "a2", "b1", "a1", "a4", "b3"), found);
  }

  @Test
  void listsAQueueInPagesInTheOrderOfJoining() {
    desk.submit("k~late", DeskFixture.spec().key("k").notBefore(desk.now + 10).build(), "");
    Stream.of("k~c", "k~b", "k~a").forEach(it -> submit(it, ""));
    desk.pass(10);

    Answer.Queue first = (Answer.Queue) call(it -> new KeyCall.ListQueue(it, "k", 0, 2));
    Answer.Queue last = (Answer.Queue) call(it -> new KeyCall.ListQueue(it, "k", first.next(), 2));

    assertEquals(List.of("k~c", "k~b", "k~a"), first.tasks());
    assertEquals(new Answer.Queue(last.call(), List.of("k~late"), 0), last);
  }
}
