package dev.mesh.testkit.workflow;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.annotation.JsonAlias;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.core.type.TypeReference;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Build;
import dev.mesh.task.InvalidTaskException;
import dev.mesh.task.Task;
import dev.mesh.task.TaskStatus;
import dev.mesh.task.TasksException;
import dev.mesh.task.steps.Step;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.Signal;
import dev.mesh.workflow.Steps;
import dev.mesh.workflow.TaskHandle;
import dev.mesh.workflow.Workflows;
import java.math.BigDecimal;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests workflows with changed values, with deploys, and with time and chance. */
class ValuesTest extends KitFixture {
  private static final Kind<Void, String> JOB = Kind.of("job", Void.class, String.class);
  private static final Signal<Void> GO = Signal.of("go", Void.class);

  private final Workflows flows = kit.workflows();

  record Sku(String code) {}

  record Loose(Object item) {}

  private static final Loose LOOSE = new Loose(new Sku("secret"));
  private static final String LOSS = "at 'item', the class Sku would arrive as LinkedHashMap";

  private String errorOf(TaskHandle<?> task) {
    return assertThrows(TasksException.class, task::result).getMessage();
  }

  // ---- losses

  @Test
  void showsALossOnceOnTheTask() {
    flows.handle(
        JOB,
        (none, steps) -> {
          steps.publish(LOOSE);
          steps.step("find", Loose.class, () -> LOOSE);
          steps.sleep(HOUR);
          return "done";
        });
    TaskHandle<String> task = flows.start(JOB.task(null));
    assertEquals("done", task.result());
    List<String> warnings = task.view().warnings();
    assertEquals(2, warnings.size(), warnings::toString);
    assertTrue(warnings.get(1).contains("step 'find' as it is: " + LOSS), warnings::toString);
    assertFalse(warnings.toString().contains("secret"));
  }

  @Test
  void saysWhenWarningsDoNotFit() {
    flows.handle(
        JOB,
        (none, steps) -> {
          for (int i = 0; i < 40; i++) {
            steps.step("find", Loose.class, () -> LOOSE);
          }
          return "done";
        });
    TaskHandle<String> task = flows.start(JOB.task(null));
    assertEquals("done", task.result());
    List<String> warnings = task.view().warnings();
    assertTrue(warnings.get(warnings.size() - 1).startsWith("further warnings"));
  }

  @Test
  void aStrictKindFailsWithoutLettingTheHandlerCompensate() {
    flows.handle(
        JOB.strict(),
        (none, steps) -> {
          try {
            steps.step("find", Loose.class, () -> effects.add("find") ? LOOSE : null);
          } catch (RuntimeException e) {
            steps.step("undo", () -> effects.add("undo"));
          }
          return "done";
        });
    assertTrue(errorOf(flows.start(JOB.task(null))).contains(LOSS));
    assertEquals(List.of("find"), effects);
  }

  @Test
  void aStrictKindRefusesPayloadsSignalsAndResults() {
    Kind<Loose, Loose> kind = Kind.of("loose", Loose.class, Loose.class).strict().retries(3);
    flows.handle(kind, (payload, steps) -> effects.add("run") ? LOOSE : null);
    assertThrows(InvalidTaskException.class, () -> kind.task(LOOSE));
    TaskHandle<Loose> task = flows.start(kind.task(new Loose("text")));
    assertThrows(InvalidTaskException.class, () -> task.signal(Signal.of("s", Loose.class), LOOSE));
    assertTrue(errorOf(task).contains("the result as it is: " + LOSS));
    assertEquals(List.of("run"), effects);
  }

  sealed interface Verdict {}

  record Declined(String by) implements Verdict {}

  @JsonInclude(JsonInclude.Include.NON_NULL)
  record Fraud(String by, String proof) implements Verdict {}

  @Test
  void alwaysRefusesAnotherClassOfASealedType() {
    Kind<Verdict, Void> kind = Kind.of("verdict", Verdict.class, Void.class);
    assertEquals("{\"by\":\"a\"}", kind.task(new Declined("a")).untyped().payload().asUtf8());
    String error =
        assertThrows(InvalidTaskException.class, () -> kind.task(new Fraud("a", null)))
            .getMessage();
    assertTrue(error.contains("Fraud would arrive as Declined"), error);
  }

  @Test
  void aStepKeepsTheClassesInItsRows() {
    List<Map<String, Object>> rows =
        List.of(
            Map.of("id", 1L, "price", new BigDecimal("10.50"), "day", LocalDate.of(2020, 1, 2)),
            Map.of("id", 2L, "owners", List.of(new UUID(1, 2)), "note", "2020-01-02"));
    flows.handle(
        JOB.strict(),
        (none, steps) -> {
          var got =
              steps.step("query", new TypeReference<List<Map<String, Object>>>() {}, () -> rows);
          steps.sleep(HOUR);
          return "" + got.equals(rows);
        });
    assertEquals("true", flows.start(JOB.task(null)).result());
  }

  // ---- deploys

  record Line(int count) {}

  record Hook(int id, int cents, Line line) {}

  record WiderLine(int count, String unit) {}

  record Wider(Optional<String> coupon, int id, int cents, WiderLine line) {}

  record Renamed(int id, int price, Line line) {}

  private static String awaitGo(Steps steps) throws Exception {
    steps.signal(GO);
    return "done";
  }

  private <T> TaskHandle<String> deployWhileWaiting(Class<T> next) {
    Kind<Hook, String> before = Kind.of("hook", Hook.class, String.class);
    flows.handle(before, (hook, steps) -> awaitGo(steps));
    String json = "{'id':17,'cents':4200,'shop':'north','line':{'count':2,'sku':'a'}}";
    kit.submit(Task.of("hook").id("h").payload(json.replace('\'', '"')));
    kit.runUntilIdle();
    flows.handle(Kind.of("hook", next, String.class), (hook, steps) -> awaitGo(steps));
    TaskHandle<String> task = flows.task(before, "h");
    task.signal(GO, null);
    return task;
  }

  @Test
  void addedFieldsStopNoWorkflow() {
    assertEquals("done", deployWhileWaiting(Wider.class).result());
  }

  @Test
  void aRenamedFieldStopsIt() {
    assertTrue(errorOf(deployWhileWaiting(Renamed.class)).contains("the type has [price]"));
  }

  record Old(long cents) {}

  record New(long cents, boolean frozen) {}

  record Newest(long cents, String owner) {}

  record Aliased(@JsonAlias("cents") long balance) {}

  private <T> TaskHandle<String> update(Class<T> type, T first, UnaryOperator<T> change) {
    return update(JOB, type, first, change);
  }

  private <T> TaskHandle<String> update(
      Kind<Void, String> kind, Class<T> type, T first, UnaryOperator<T> change) {
    flows.handle(
        kind,
        (none, steps) -> {
          steps.setKeyState(change.apply(steps.keyState(type).orElse(first)));
          return "done";
        });
    TaskHandle<String> task = flows.start(JOB.task(null).key("k"));
    kit.runUntilIdle();
    return task;
  }

  private String state() {
    return flows.key("k").state().map(Bytes::asUtf8).orElseThrow().strip().replace('"', '\'');
  }

  @Test
  void oldCodeKeepsTheFieldsOfAKeyThatItDoesNotKnow() {
    update(New.class, new New(100, true), it -> it);
    update(Old.class, null, it -> new Old(it.cents() + 1));
    assertEquals("{'cents':101,'frozen':true}", state());

    // The kept field must not pass for the old name of an added one.
    update(Newest.class, null, it -> new Newest(it.cents(), "ada"));
    assertEquals("{'cents':101,'owner':'ada','frozen':true}", state());

    update(Aliased.class, null, it -> new Aliased(it.balance() + 1));
    assertEquals("{'balance':102,'owner':'ada','frozen':true}", state());
  }

  @Test
  void aRenamedFieldOfAKeyStopsItsTask() {
    update(New.class, new New(100, true), it -> it);
    assertEquals(TaskStatus.FAILED, update(Newest.class, null, it -> it).view().status());
  }

  record OldBook(List<Old> accounts) {}

  record NewBook(List<New> accounts) {}

  @Test
  void warnsIfAChangedElementLosesAField() {
    update(NewBook.class, new NewBook(List.of(new New(1, true), new New(2, true))), it -> it);
    List<String> warnings =
        update(OldBook.class, null, it -> new OldBook(List.of(new Old(1), new Old(3))))
            .view()
            .warnings();
    assertEquals("{'accounts':[{'cents':1,'frozen':true},{'cents':3}]}", state());
    assertTrue(warnings.get(0).contains("at 'accounts[]'"), warnings::toString);
  }

  @Test
  void aStrictKindLeavesAnUncertainChangeToNewerCode() {
    update(NewBook.class, new NewBook(List.of(new New(1, false), new New(1, true))), it -> it);
    update(JOB.strict(), OldBook.class, null, it -> new OldBook(it.accounts().subList(1, 2)))
        .result();
    assertEquals("{'accounts':[{'cents':1,'frozen':true}]}", state());

    String error =
        errorOf(update(JOB.strict(), OldBook.class, null, it -> new OldBook(List.of(new Old(2)))));
    assertTrue(error.contains("at 'accounts[]'") && error.contains("deploy the newer code"), error);
    assertEquals("{'accounts':[{'cents':1,'frozen':true}]}", state());
  }

  @Test
  void warnsIfTheAdditionsOfAnotherLanguageAreLost() {
    byte[] foreign = Bytes.utf8("{\"cents\":1} \t \t\n").toArray();
    update(byte[].class, foreign, it -> it);
    assertEquals(List.of(), update(Old.class, null, it -> it).view().warnings());
    assertTrue(
        errorOf(update(JOB.strict(), Old.class, null, it -> new Old(2)))
            .contains("another language"));
    assertTrue(
        update(Old.class, null, it -> new Old(2))
            .view()
            .warnings()
            .get(0)
            .contains("another language"));
  }

  // ---- rows, and no payload

  @Test
  void aRowTravelsAsPayloadSignalAndResult() {
    TypeReference<Map<String, Object>> type = new TypeReference<>() {};
    Map<String, Object> row =
        Map.of("id", 5L, "price", new BigDecimal("1.10"), "day", LocalDate.of(2027, 1, 2));
    Kind<Map<String, Object>, Map<String, Object>> kind = Kind.of("row", type, type).strict();
    Signal<Map<String, Object>> more = Signal.of("more", type);
    flows.handle(kind, (it, steps) -> it.equals(steps.signal(more)) ? it : Map.of());
    TaskHandle<Map<String, Object>> task = flows.start(kind.task(row));
    task.signal(more, row);
    assertEquals(row, task.result());

    // Release 0.4 has sent the row without its classes.
    kit.submit(Task.of("row").id("r").payload("{\"id\":5}"));
    assertEquals("r", flows.start(kind.task(Map.of("id", 5L)).id("r")).id());
    flows.task(kind, "r").signal(more, row);
    assertEquals(Map.of(), flows.task(kind, "r").result());
    assertEquals("r", flows.start(kind.task(Map.of("id", 5L)).id("r")).id());
  }

  @Test
  void withoutStrictARowArrivesAsPlainJsonWithAWarning() {
    UUID id = new UUID(1, 1);
    Loose row = new Loose(id);
    Loose plain = new Loose(id.toString());
    Kind<Loose, Loose> kind = Kind.of("row", Loose.class, Loose.class);
    Signal<Loose> more = Signal.of("more", Loose.class);
    flows.handle(
        kind,
        (it, steps) -> {
          assertEquals(plain, it);
          assertEquals(plain, steps.signal(more));
          assertEquals(row, steps.step("find", Loose.class, () -> row));
          steps.setKeyState(row);
          return row;
        });
    TaskHandle<Loose> task = flows.start(kind.task(row).key("k"));
    task.signal(more, row);
    assertEquals(plain, task.result());
    assertEquals("{\"item\":\"" + id + "\"}", flows.key("k").state().orElseThrow().asUtf8());
    List<String> warnings = task.view().warnings();
    assertEquals(2, warnings.size(), warnings::toString);
    assertTrue(warnings.stream().allMatch(it -> it.endsWith("or make the kind strict()")));
  }

  @Test
  void aStepOfTheLibraryPrecedesTheFirstResultWithAdditions() {
    Loose row = new Loose(new UUID(1, 1));
    flows.handle(
        JOB,
        (none, steps) -> {
          steps.step("plain", Loose.class, () -> new Loose("text"));
          steps.step("first", Loose.class, () -> row);
          steps.sleep(HOUR);
          steps.step("second", Loose.class, () -> row);
          return awaitGo(steps);
        });
    TaskHandle<String> task = flows.start(JOB.task(null));
    task.signal(GO, null);
    assertEquals("done", task.result());
    List<String> expected = List.of("plain", "mesh.additions", "first", "second");
    assertEquals(
        expected,
        task.view().output().steps().stream()
            .map(it -> it.name())
            .filter(expected::contains)
            .toList());
  }

  @Test
  void aStepOfTheLibraryPrecedesACheckpointWithAdditions() {
    Step.Resumable<String> work =
        checkpoint -> {
          checkpoint.save(new Loose(new UUID(1, 1)));
          return "saved";
        };
    flows.handle(
        JOB, (none, steps) -> steps.start(Step.resumable("long", String.class, work)).get());
    TaskHandle<String> task = flows.start(JOB.task(null));
    assertEquals("saved", task.result());
    assertEquals(
        List.of("mesh.additions", "long"),
        task.view().output().steps().stream().map(it -> it.name()).toList());
  }

  static class Plan {
    public int fee = 100;
  }

  static class Trial extends Plan {}

  @Test
  void warnsIfAStateIsReadAsItsSuperclass() {
    flows.handle(
        JOB,
        (none, steps) -> {
          steps.setKeyState(new Trial());
          return "done";
        });
    flows.start(JOB.task(null).key("k")).result();
    assertEquals(List.of(), update(Trial.class, null, it -> it).view().warnings());
    List<String> warnings = update(Plan.class, null, it -> it).view().warnings();
    assertTrue(warnings.toString().contains("Trial arrives as"), warnings::toString);
    assertEquals(List.of(), update(Plan.class, null, it -> it).view().warnings());
  }

  @Test
  void belowItsLevelAWorkerStoresNoAdditions() {
    KitLedger older =
        new KitLedger(0, DAY.toMillis()) {
          @Override
          int level() {
            return Build.LEVEL_2;
          }
        };
    Workflows old = new WorkflowKit(older, false, 10_000).workflows();
    old.handle(
        JOB,
        (none, steps) -> {
          Loose row = steps.step("find", Loose.class, () -> new Loose(new UUID(1, 1)));
          steps.setKeyState(new Trial());
          return row.item().getClass().getSimpleName();
        });
    assertEquals("String", old.start(JOB.task(null).key("k")).result());
    assertEquals("{\"fee\":100}", old.key("k").state().orElseThrow().asUtf8());
  }

  @Test
  void anObjectThatWasNotSentIsNull() {
    Kind<Object, String> kind = Kind.of("any", Object.class, String.class);
    flows.handle(kind, (it, steps) -> "got " + it);
    kit.submit(Task.of("any").id("a"));
    assertEquals("got null", flows.task(kind, "a").result());
  }

  // ---- what differs between runs

  record Order(String customer, UUID id, LocalDate day, String currency) {
    Order {
      id = id == null ? UUID.randomUUID() : id;
      day = day == null ? LocalDate.now(ZoneOffset.UTC) : day;
      currency = currency == null ? "EUR" : currency;
    }
  }

  @Test
  void everyRunSeesTheGeneratedDefaultsOfTheFirst() {
    List<List<Order>> runs = new ArrayList<>();
    Kind<Order, String> kind = Kind.of("order", Order.class, String.class);
    flows.handle(
        kind,
        (order, steps) -> {
          runs.add(List.of(order, steps.signal(Signal.of("more", Order.class))));
          steps.sleep(HOUR);
          steps.signal(GO);
          return "done";
        });
    kit.submit(Task.of("order", Map.of("customer", "ada")).id("o"));
    kit.signal("o", "more", Bytes.utf8("{\"customer\":\"bob\"}").toArray());
    kit.runUntilIdle();
    assertEquals(List.of(runs.get(0), runs.get(0)), runs);
    TaskHandle<String> task = flows.task(kind, "o");
    String stored =
        task.history(0).entries().stream()
            .filter(it -> it.name().equals("mesh.defaults.1"))
            .findFirst()
            .orElseThrow()
            .value()
            .asUtf8();
    assertTrue(
        stored.contains("/id") && stored.contains("/day") && !stored.contains("EUR"), stored);
    assertEquals(List.of(), task.view().warnings());
  }

  record Orders(Set<Order> all) {}

  @Test
  void aStrictKindRefusesADefaultInsideASet() {
    Kind<Orders, String> kind = Kind.of("orders", Orders.class, String.class).strict();
    flows.handle(kind, (it, steps) -> "done");
    List<Customer> all = IntStream.range(0, 20).mapToObj(it -> new Customer("c" + it)).toList();
    kit.submit(Task.of("orders", Map.of("all", all)).id("o"));
    String error = errorOf(flows.task(kind, "o"));
    assertTrue(error.contains("at 'all[].id'"), error);
  }

  record Customer(String customer) {}

  @Test
  void aDefaultThatComesWithADeployWarnsAndStopsNothing() {
    flows.handle(Kind.of("order", Customer.class, Void.class), (it, steps) -> steps.signal(GO));
    kit.submit(Task.of("order", new Customer("ada")).id("o"));
    kit.runUntilIdle();
    Kind<Order, Void> kind = Kind.of("order", Order.class, Void.class).strict();
    flows.handle(kind, (it, steps) -> steps.signal(GO));
    flows.task(kind, "o").signal(GO, null);
    flows.task(kind, "o").result();
    assertTrue(kit.view("o").warnings().get(0).contains("the payload as it is: at 'id'"));
  }

  @Test
  void timesAndRandomValuesAreSteps() {
    List<List<Object>> runs = new ArrayList<>();
    Instant start = kit.now();
    flows.handle(
        JOB,
        (none, steps) -> {
          runs.add(List.of(steps.now(), steps.uuid(), steps.uuid(), steps.random()));
          steps.sleep(DAY);
          return Duration.between(start, steps.now()).toHours() + " h";
        });
    TaskHandle<String> task = flows.start(JOB.task(null));
    assertEquals("24 h", task.result());
    assertEquals(List.of(runs.get(0), runs.get(0)), runs);
    assertNotEquals(runs.get(0).get(1), runs.get(0).get(2));
    List<String> names = task.view().output().steps().stream().map(it -> it.name()).toList();
    assertTrue(names.containsAll(Set.of("mesh.now.2", "mesh.uuid.2", "mesh.random.1")), "" + names);
  }

  // ---- repeated submissions

  record Mail(Map<String, Integer> fields, Map<Sku, Integer> items) {}

  @Test
  void anEqualPayloadIsARepeatedSubmission() {
    Kind<Mail, Void> kind = Kind.of("mail", Mail.class, Void.class);
    Map<String, Integer> reversed = new LinkedHashMap<>(Map.of("b", 2));
    reversed.put("a", 1);
    flows.start(kind.task(new Mail(reversed, Map.of())).id("m"));
    assertEquals(
        "m", flows.start(kind.task(new Mail(Map.of("a", 1, "b", 2), Map.of())).id("m")).id());
    TasksException other =
        assertThrows(
            TasksException.class,
            () -> flows.start(kind.task(new Mail(Map.of("a", 1, "b", 3), Map.of())).id("m")));
    assertEquals(TasksException.Code.CONFLICT, other.code());
  }

  @Test
  void aSubmissionOfRelease04IsNoConflict() {
    Kind<Mail, Void> kind = Kind.of("mail", Mail.class, Void.class);
    kit.submit(Task.of("mail").id("m").payload("{\"fields\":{},\"items\":{\"Sku[code=a]\":1}}"));
    Mail mail = new Mail(Map.of(), Map.of(new Sku("a"), 1));
    assertEquals("m", flows.start(kind.task(mail).id("m")).id());
  }
}
