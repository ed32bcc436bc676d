package dev.mesh.protocols.tasks.desk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.placement.Heat;
import dev.mesh.protocols.placement.WaitCode;
import dev.mesh.protocols.tasks.data.Repair;
import dev.mesh.protocols.tasks.data.RepairPlan;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.ledger.Counts;
import dev.mesh.protocols.tasks.ledger.Letter;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.messages.ContentCall;
import dev.mesh.protocols.tasks.messages.Orders;
import dev.mesh.protocols.tasks.messages.TaskCodec;
import dev.mesh.protocols.tasks.messages.WorkerReport;
import dev.mesh.protocols.tasks.spec.TaskContent;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.Properties;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Walks all permitted subclasses of calls and answers, with a different value in each field. */
class EveryCallTest {
  /**
   * The releases, by their feature levels from 1. A form that a release lacks is the one before.
   */
  private static final List<String> RELEASES = List.of("0.3", "0.4", "0.5", "0.6", "0.7");

  /**
   * The fields that released messages have only from level 4 or 5 on, with their values until then.
   */
  private static final Map<String, Object> BELOW_LEVEL_4 =
      Map.of(
          "StartChild.isOwned",
          false,
          "Submit.again",
          Optional.empty(),
          "Repair.value",
          Bytes.EMPTY,
          "RepairPlan.skips",
          List.of(),
          "StandingBid.cpuPercent",
          Heat.UNKNOWN_PERCENT,
          "HistoryEntry.tookMillis",
          0L,
          "AwardedTask.failures",
          0,
          "AwardedTask.seed",
          Optional.empty());

  private final DeskFixture desk = new DeskFixture();
  private final TaskRecord task = submitted();
  private int next;

  static Stream<Class<?>> calls() {
    return recordsOf(Call.class);
  }

  static Stream<Class<?>> answers() {
    return recordsOf(Answer.class);
  }

  private static Stream<Class<?>> recordsOf(Class<?> type) {
    return type.isRecord()
        ? Stream.of(type)
        : Arrays.stream(type.getPermittedSubclasses()).flatMap(EveryCallTest::recordsOf);
  }

  @ParameterizedTest
  @MethodSource("calls")
  void aCallKeepsEveryField(Class<?> type) throws IOException {
    Call call = (Call) filled(type);
    assertEquals(
        call,
        BinaryReader.readWhole(bytes(out -> TaskCodec.write(call, out)), TaskCodec::readCall));
    assertReleasedForms(type, level -> bytes(out -> TaskCodec.write(call, out)));
  }

  @ParameterizedTest
  @MethodSource("answers")
  void anAnswerKeepsEveryField(Class<?> type) throws IOException {
    Answer answer = (Answer) filled(type);
    assertEquals(answer, received(answer, 2));
    assertReleasedForms(type, level -> bytes(out -> TaskCodec.write(answer, level, out)));
  }

  @Test
  void aRepairKeepsItsForceAndAPlanItsWarnings() {
    Repair repair = (Repair) filledRecord(Repair.class);
    RepairPlan plan = (RepairPlan) filledRecord(RepairPlan.class);
    assertEquals(repair, BinaryReader.readWhole(bytes(repair::writeTo), Repair::readFrom));
    assertEquals(plan, BinaryReader.readWhole(bytes(plan::writeTo), RepairPlan::readFrom));
  }

  @Test
  void aSupplyKeepsItsValueAndAPlanItsSkips() {
    Repair repair = new Repair(Repair.Action.SUPPLY, "pay", "", "ada", 1, true, Bytes.utf8("7"));
    RepairPlan plan =
        new RepairPlan("t", List.of(), List.of(), 0, true, 1, List.of("a"), List.of("pay"));

    assertEquals(repair, BinaryReader.readWhole(bytes(repair::writeTo), Repair::readFrom));
    assertEquals(plan, BinaryReader.readWhole(bytes(plan::writeTo), RepairPlan::readFrom));
  }

  @Test
  void aSubmissionKeepsItsRequestIdAndNeedsASeal() {
    Call.Submit submit = new Call.Submit(1, "t", task.content(), false, Optional.of("r"));
    Call.SubmitAfter after = new Call.SubmitAfter(submit, "s");
    for (Call call : List.of(submit, after, new Call.SubmitAfterCall(after, 2))) {
      assertEquals(
          call,
          BinaryReader.readWhole(bytes(out -> TaskCodec.write(call, out)), TaskCodec::readCall));
      assertTrue(call.needsSeal());
    }
  }

  @Test
  void aSignalStaysBrief() {
    Call call = (Call) filledRecord(ContentCall.Signal.class);
    assertEquals(
        call,
        BinaryReader.readWhole(bytes(out -> TaskCodec.write(call, out)), TaskCodec::readCall));
  }

  @Test
  void aReportAndItsOrdersKeepTheirForms() throws IOException {
    WorkerReport report = (WorkerReport) filled(WorkerReport.class);
    Orders orders = (Orders) filled(Orders.class);
    assertReleasedForms(WorkerReport.class, level -> bytes(out -> TaskCodec.write(report, out)));
    assertReleasedForms(Orders.class, level -> bytes(out -> TaskCodec.write(orders, out)));
  }

  @Test
  void noRecordedMessageIsGone() throws IOException {
    List<String> names =
        Stream.of(calls(), answers(), Stream.of(WorkerReport.class, Orders.class))
            .flatMap(types -> types.map(Class::getSimpleName))
            .toList();
    for (String release : RELEASES) {
      Set<String> gone = new TreeSet<>(formsOf(release).stringPropertyNames());
      names.forEach(gone::remove);
      assertEquals(Set.of(), gone, release);
    }
  }

  @ParameterizedTest
  @MethodSource("calls")
  void theDeskHasARuleAndAReadWritesNothing(Class<?> type) {
    Call call = (Call) filled(type);
    assertTrue(call instanceof Call.Read != call instanceof Call.Change, "a call has one nature");
    desk.largestEntryBytes = 0;
    desk.call(call);
    assertFalse(desk.answers.toString().contains("no rule"), desk.answers::toString);
    if (call instanceof Call.Read) {
      assertEquals(0, desk.largestEntryBytes);
    }
  }

  @Test
  void onlyLevel1FindsTheCodeOfAWaitInItsWords() {
    String quoted =
        "its handler waits for the retry of a step (every peer that can run it is draining)";
    Answer found =
        new Answer.Found(
            1,
            new Answer.TaskView(task, 0, Optional.empty(), Optional.of(quoted), WaitCode.OTHER),
            false);
    assertEquals(WaitCode.OTHER, ((Answer.Found) received(found, 2)).task().waitCode());
    assertEquals(WaitCode.NO_SLOTS, ((Answer.Found) received(found, 1)).task().waitCode());
  }

  /** Compares the form at each level with the release of that level. One of them must have it. */
  private static void assertReleasedForms(Class<?> type, IntFunction<Bytes> formAtLevel)
      throws IOException {
    String name = type.getSimpleName();
    String released = null;
    for (int level = 1; level <= RELEASES.size(); level++) {
      String release = RELEASES.get(level - 1);
      String hex = HexFormat.of().formatHex(formAtLevel.apply(level).toArray());
      released = formsOf(release).getProperty(name, released);
      if (released != null || level == RELEASES.size()) {
        assertEquals(
            released, hex, "the form of %s in forms-%s.properties".formatted(name, release));
      }
    }
  }

  private static Properties formsOf(String release) throws IOException {
    Properties forms = new Properties();
    try (InputStream in =
        EveryCallTest.class.getResourceAsStream("forms-" + release + ".properties")) {
      forms.load(in);
    }
    return forms;
  }

  private static Answer received(Answer answer, int level) {
    return BinaryReader.readWhole(
        bytes(out -> TaskCodec.write(answer, level, out)), TaskCodec::readAnswer);
  }

  private static Bytes bytes(Consumer<BinaryWriter> writer) {
    BinaryWriter out = new BinaryWriter(256);
    writer.accept(out);
    return out.done();
  }

  private TaskRecord submitted() {
    desk.submit("t");
    return desk.view("t").record();
  }

  private Object filled(Type type) {
    if (type instanceof ParameterizedType generic) {
      Type[] of = generic.getActualTypeArguments();
      Object item = filled(of[0]);
      return switch (((Class<?>) generic.getRawType()).getSimpleName()) {
        case "List" -> List.of(item);
        case "Set" -> Set.of(item);
        case "Optional" -> Optional.of(item);
        case "Map" -> Map.of(item, filled(of[1]));
        default -> throw new AssertionError("no sample of " + type);
      };
    }
    Class<?> plain = (Class<?>) type;
    int number = ++next;
    Object known =
        Map.<Class<?>, Object>of(
                int.class,
                number,
                long.class,
                (long) number,
                double.class,
                number / 8.0,
                boolean.class,
                true,
                String.class,
                "t" + number,
                Bytes.class,
                Bytes.utf8("b" + number),
                TaskRecord.class,
                task,
                TaskContent.class,
                task.content(),
                Counts.class,
                Counts.NONE)
            .get(plain);
    if (known != null) {
      return known;
    } else if (plain.isEnum()) {
      return plain.getEnumConstants()[1];
    }
    if (plain == OptionalDouble.class) {
      return OptionalDouble.of(number);
    } else if (plain == Integer.class) {
      return number;
    } else if (plain == Repair.class) { // force and warnings exist only from level 3 on
      Repair it = (Repair) filledRecord(plain);
      return new Repair(it.action(), it.entry(), it.copy(), it.by(), it.check());
    } else if (plain == RepairPlan.class) {
      RepairPlan it = (RepairPlan) filledRecord(plain);
      return new RepairPlan(
          it.task(),
          it.again(),
          it.cancels(),
          it.unlisted(),
          it.stopsRun(),
          it.check(),
          List.of(),
          List.of());
    } else if (plain == ContentCall.Signal.class) { // and so does a brief answer
      ContentCall.Signal it = (ContentCall.Signal) filledRecord(plain);
      return new ContentCall.Signal(it.number(), it.id(), it.name(), it.signalId(), it.value());
    } else if (plain == Letter.class) {
      return filled(Letter.Watch.class);
    } else if (plain == StepCommand.class) {
      // The order of the permitted subclasses depends on the order in which javac meets the files.
      return filled(StepCommand.StartChild.class);
    }
    return plain.isRecord() ? filledRecord(plain) : filled(plain.getPermittedSubclasses()[0]);
  }

  private Object filledRecord(Class<?> type) {
    RecordComponent[] fields = type.getRecordComponents();
    try {
      return type.getDeclaredConstructor(
              Arrays.stream(fields).map(RecordComponent::getType).toArray(Class<?>[]::new))
          .newInstance(Arrays.stream(fields).map(this::filledField).toArray());
    } catch (ReflectiveOperationException e) {
      throw new LinkageError("cannot fill " + type, e);
    }
  }

  private Object filledField(RecordComponent field) {
    Object unset =
        BELOW_LEVEL_4.get(field.getDeclaringRecord().getSimpleName() + "." + field.getName());
    return unset != null ? unset : filled(field.getGenericType());
  }
}
