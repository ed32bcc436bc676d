package dev.mesh.testkit.mail;

import dev.mesh.protocols.Bytes;
import dev.mesh.task.TaskStatus;
import dev.mesh.task.TaskView;
import dev.mesh.task.TasksException;
import dev.mesh.task.data.OutgoingSignal;
import dev.mesh.task.data.TaskHistory;
import dev.mesh.task.data.TaskRepair;
import dev.mesh.task.data.UnreadSignal;
import dev.mesh.testkit.mail.Register.Letter;
import dev.mesh.workflow.Door;
import dev.mesh.workflow.Signal;
import dev.mesh.workflow.TaskHandle;
import dev.mesh.workflow.Workflows;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletionException;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * The clients and the operator of the desk. They tell the {@link Register} what the mesh answers
 * and shows.
 */
public final class Senders {
  /** A view lists no more unread signals. */
  static final int MAX_LETTERS = 20;

  private final Door door;
  private final Workflows workflows;
  private final Register register;
  private final SplittableRandom random;
  private final Shift shift;
  private final Supplier<List<TaskView>> desks;
  private final Map<Letter, OutgoingSignal> acknowledged = new LinkedHashMap<>();

  public Senders(
      Door door,
      Register register,
      SplittableRandom random,
      Shift shift,
      Supplier<List<TaskView>> desks) {
    this.desks = desks;
    this.door = door;
    this.workflows = door.workflows();
    this.register = register;
    this.random = random;
    this.shift = shift;
  }

  private TaskHandle<String[]> task(String id) {
    return workflows.task(Office.CLERK, id);
  }

  /**
   * Sends a new letter.
   *
   * @param mayLackId whether the mesh already knows that the kind is exact
   */
  public void send(boolean mayLackId) {
    if (register.letters.size() >= MAX_LETTERS) {
      return;
    }
    Letter letter =
        register.write(Shift.NAMES.get(random.nextInt(Shift.NAMES.size())), random.nextInt(5) > 0);
    String sender = Register.senderOf(letter.value);
    OutgoingSignal signal =
        OutgoingSignal.of(Office.DESK, letter.name, Bytes.utf8("" + letter.value))
            .header("user", sender)
            .id(letter.toString());
    try {
      if (random.nextInt(3) == 0) {
        register.log("or start:");
        workflows.signalOrStart(
            Office.CLERK.task(shift).id(Office.DESK).header("user", sender),
            Signal.of(letter.name, Long.class),
            letter.value,
            letter.toString());
      } else {
        if (mayLackId && !letter.name.equals(Shift.REQUEST) && random.nextBoolean()) {
          signal =
              OutgoingSignal.of(Office.DESK, letter.name, signal.value())
                  .header("user", sender)
                  .delivery(sender);
        }
        register.require(isNew(signal), "a new letter counts as a repeat", letter);
      }
      register.sent(letter, true);
      acknowledged.put(letter, signal);
    } catch (TasksException e) {
      register.require(e.code() == TasksException.Code.CONFLICT, "a letter is refused", e);
      register.sent(letter, false);
    }
  }

  private boolean isNew(OutgoingSignal signal) {
    try {
      return door.signal(signal).toCompletableFuture().join();
    } catch (CompletionException e) {
      throw e.getCause() instanceof TasksException refusal ? refusal : e;
    }
  }

  /**
   * Sends a letter again, as after a lost answer. Skips one that an ended task has left unread,
   * because the next task forgets its id.
   */
  public void repeat() {
    if (acknowledged.isEmpty()) {
      return;
    }
    Letter letter = List.copyOf(acknowledged.keySet()).get(random.nextInt(acknowledged.size()));
    register.log("  of " + letter);
    if (!isLeftBehind(letter)) {
      OutgoingSignal signal = acknowledged.get(letter);
      register.require(!isNew(signal) || signal.id().isEmpty(), "a repeat counts as new", letter);
    }
  }

  private boolean isLeftBehind(Letter letter) {
    return desks.get().stream()
        .filter(it -> it.status().terminal())
        .anyMatch(it -> unreadOf(it).containsValue(letter));
  }

  public void redeliver() {
    List<TaskView> all = desks.get();
    TaskView desk = all.get(random.nextInt(all.size()));
    if (!desk.unread().isEmpty()) {
      UnreadSignal signal = desk.unread().get(random.nextInt(desk.unread().size()));
      Letter letter = unreadOf(desk).get(signal);
      register.log("  of %s at %s".formatted(signal.entry(), desk.id()));
      task(desk.id()).repair(TaskRepair.redeliver(signal.entry()));
      if (signal.reason().isPresent() || !desk.id().equals(Office.DESK)) {
        register.queuedAgain(letter);
      }
    }
  }

  /**
   * Notes the ends of requests. A failed task may still reply, except at the last look.
   *
   * @param replyTo looks for the reply to the request with a name and an id
   */
  public void collectAnswers(BiFunction<String, String, Optional<Bytes>> replyTo, boolean isLast) {
    for (Letter letter : acknowledged.keySet()) {
      try {
        if (letter.name.equals(Shift.REQUEST)) {
          replyTo
              .apply(letter.name, letter.toString())
              .ifPresent(it -> register.answered(letter, "reply " + it.asUtf8()));
        }
      } catch (TasksException.Rejected e) {
        register.answered(letter, e.isSetAside() ? "aside" : "rejected " + e.reason());
      } catch (TasksException e) {
        if (isLast || !(e instanceof TasksException.NoReplyYet)) {
          register.answered(letter, "none");
        }
      }
    }
  }

  /** Checks that an idle handler waits for no letter that it has. */
  public void checkIdle() {
    TaskView desk = task(Office.DESK).view();
    List<String> there =
        desk.unread().stream()
            .filter(it -> it.reason().isEmpty())
            .map(UnreadSignal::name)
            .filter(register.awaited::contains)
            .distinct()
            .toList();
    boolean mayBeHalfOfAll =
        register.isInAll && (there.equals(List.of("a")) || there.equals(List.of("b")));
    register.require(
        desk.status().terminal() || there.isEmpty() || mayBeHalfOfAll,
        "the handler sleeps beside its letters",
        desk.unread());
  }

  public void audit() {
    List<Letter> unread = new ArrayList<>();
    for (TaskView desk : desks.get()) {
      register.log("ENDS %s %s".formatted(desk.status(), desk.id()));
      unreadOf(desk)
          .forEach((signal, letter) -> {
            register.log("UNREAD " + signal.entry() + " " + letter);
            register.require(
                signal.reason().isEmpty() || letter.value >= Register.MISFIT,
                "a fitting letter is set aside",
                signal);
            unread.add(letter);
          });
      boolean isCompleted = desk.status() == TaskStatus.COMPLETED;
      long warnings = desk.warnings().stream().filter(it -> !register.isEarned(it)).count();
      int earned = isCompleted && desk.unreadCount() > 0 ? 1 : 0;
      // The mesh may not know that a task without any call is exact.
      register.require(
          history(desk.id()).containsKey("mesh.exact") ? warnings == earned : warnings <= earned,
          "the warnings are wrong",
          desk.warnings());
      register.require(!desk.isStuck(), "a task is stuck", desk.error());
      if (isCompleted && !desk.id().endsWith(":cleanup")) {
        register.kept.addAll(List.of(task(desk.id()).result()));
      } else if (desk.status() == TaskStatus.FAILED) {
        Optional<String> type = TasksException.notCompleted(desk, "").errorType();
        register.require(type.equals(Optional.of("GivenUp")), "a failure has another type", type);
      }
    }
    register.audit(unread);
  }

  private Map<UnreadSignal, Letter> unreadOf(TaskView desk) {
    Map<UnreadSignal, Letter> unread = new LinkedHashMap<>();
    Map<String, String> history = history(desk.id());
    desk.unread()
        .forEach(it -> unread.put(it, register.letter(Long.parseLong(history.get(it.entry())))));
    return unread;
  }

  private Map<String, String> history(String id) {
    Map<String, String> entries = new LinkedHashMap<>();
    for (Optional<Integer> from = Optional.of(0); from.isPresent(); ) {
      TaskHistory page = task(id).history(from.get());
      page.entries().forEach(it -> entries.put(it.name(), it.value().asUtf8()));
      from = page.next();
    }
    return entries;
  }

  /** Returns the shift, the journal and the histories, for the report of a failure. */
  public String describe() {
    return desks.get().stream()
        .map(it ->
            "%s %s %s %s"
                .formatted(it.id(), it.status(), it.why().or(it::error), history(it.id()).keySet()))
        .collect(Collectors.joining("\n", shift + "\n" + register + "\n", ""));
  }
}
