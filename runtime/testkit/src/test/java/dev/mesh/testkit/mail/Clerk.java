package dev.mesh.testkit.mail;

import dev.mesh.task.TasksException;
import dev.mesh.task.steps.Cancelled;
import dev.mesh.task.steps.Pending;
import dev.mesh.task.steps.Step;
import dev.mesh.task.steps.StepStopped;
import dev.mesh.testkit.mail.Register.Receipt;
import dev.mesh.testkit.mail.Shift.Chore;
import dev.mesh.testkit.mail.Shift.Verb;
import dev.mesh.workflow.Listener;
import dev.mesh.workflow.Request;
import dev.mesh.workflow.Signal;
import dev.mesh.workflow.Steps;
import dev.mesh.workflow.StepsWithId;
import dev.mesh.workflow.TypedTask;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Callable;

/**
 * One run of a {@link Shift}. However it ends, it answers each request that it has taken, and files
 * each letter.
 *
 * @param <N> the declared type of the letters
 */
final class Clerk<N extends Number> {
  private final Office.Faults faults;
  private final Register register;
  private final Class<N> type;
  private final Request<N, Long> ask;
  private final Steps steps;

  private final Map<String, Listener.Handle> listeners = new HashMap<>();
  private final Set<String> taking = new HashSet<>();
  private final List<Receipt> receipts = new ArrayList<>();
  private final List<String> bookings = new ArrayList<>();

  /** All that this run has seen. Each replay must see the same. */
  private final List<Object> trail = new ArrayList<>();

  private Optional<UUID> identity = Optional.empty();
  private int filed;
  private int calls;

  Clerk(Office office, Class<N> type, Steps steps) {
    this.faults = office.faults();
    this.register = office.register();
    this.type = type;
    this.ask = Request.of(Shift.REQUEST, type, Long.class);
    this.steps = steps;
  }

  String[] work(Shift shift) throws Exception {
    register.kept.addAll(shift.kept());
    List<Chore> rest = new ArrayList<>(shift.chores());
    while (!rest.isEmpty()) {
      Chore chore = rest.remove(0);
      try {
        perform(chore);
      } catch (Cancelled e) {
        trail.add("cancelled");
        steps.uncancellable(() -> performAll(chore.body()));
        file();
        throw e;
      }
      if (chore.verb() == Verb.CONTINUE) {
        steps.continueAsNew(new Shift(rest, bookings));
      }
    }
    file();
    return bookings.toArray(String[]::new);
  }

  private void performAll(List<Chore> chores) throws Exception {
    for (Chore chore : chores) {
      perform(chore);
    }
  }

  private void perform(Chore chore) throws Exception {
    if (!steps.isReplaying()) {
      faults.betweenCalls();
    }
    if (chore.isShielded()) {
      steps.uncancellable(() -> call(chore));
    } else {
      call(chore);
    }
    trail.add(chore.verb());
  }

  private void call(Chore chore) throws Exception {
    int before = receipts.size();
    switch (chore.verb()) {
      case NOTHING -> {}
      case FILE, CONTINUE -> file();
      case SLEEP -> steps.sleep(timeOf(chore));
      case BOOK -> bookings.add(book().get());
      case STOP_STEP -> stopStep(chore);
      case REFUSED_STEP -> refusedStep();
      case COURIER, CANCEL_COURIER -> sendCourier(chore);
      case MARK -> {
        steps.retireVersion("v" + ++calls);
        steps.tag(chore.name(), "set");
        steps.untag("a");
      }
      case TAKE, TAKE_WITHIN, FIRST, ALL -> takeIfFree(chore);
      case LISTEN -> listeners.computeIfAbsent(chore.name(), any -> listen(chore));
      case CLOSE ->
          Optional.ofNullable(listeners.remove(chore.name())).ifPresent(Listener.Handle::close);
      case UNTIL -> {
        expect();
        steps.until(() -> listeners.isEmpty() || receipts.size() >= before + chore.size());
      }
      case UNTIL_WITHIN -> {
        boolean holds = steps.until(() -> receipts.size() > before + 1, timeOf(chore));
        register.require(holds == (receipts.size() > before + 1), "until is wrong", trail);
      }
      case UNWIND -> {
        steps.unwind();
        bookings.clear();
      }
      case FAIL -> {
        file();
        throw new Office.GivenUp();
      }
    }
  }

  private static Duration timeOf(Chore chore) {
    return Office.TICK.multipliedBy(1L + chore.size());
  }

  private StepsWithId next() {
    return steps.withId(++calls);
  }

  // ---- letters

  private Listener.Handle listen(Chore chore) {
    Signal<N> signal = Signal.of(chore.name(), type);
    return chore.name().equals(Shift.REQUEST)
        ? steps.listen(
            ask,
            request -> {
              answer(request);
              performInListener(chore);
            })
        : steps.listen(
            signal,
            value -> {
              receive(signal, value);
              performInListener(chore);
            });
  }

  private void performInListener(Chore listener) throws Exception {
    try {
      performAll(listener.body());
    } catch (Office.GivenUp e) {
      register.failedListeners.add(listener.name());
      throw e;
    }
    expect();
  }

  private void expect() {
    register.awaited = new HashSet<>(listeners.keySet());
    register.awaited.addAll(taking);
    register.isInAll = taking.size() > 1;
  }

  private void takeIfFree(Chore chore) throws Exception {
    List<String> names = chore.verb() == Verb.ALL ? List.of("a", "b") : List.of(chore.name());
    if (names.stream().noneMatch(it -> listeners.containsKey(it) || taking.contains(it))) {
      taking.addAll(names);
      try {
        expect();
        take(chore);
      } finally {
        names.forEach(taking::remove);
      }
    }
  }

  private void take(Chore chore) throws Exception {
    Signal<N> signal = Signal.of(chore.name(), type);
    if (chore.verb() == Verb.ALL) {
      Signal<N> a = Signal.of("a", type);
      Signal<N> b = Signal.of("b", type);
      List<N> both = steps.all(List.of(steps.nextSignal(a), steps.nextSignal(b)));
      receive(a, both.get(0));
      receive(b, both.get(1));
    } else if (chore.name().equals(Shift.REQUEST)) {
      Pending<Request.Taken<N, Long>> request = steps.nextRequest(ask);
      if (wins(request, chore)) {
        answer(request.get());
      }
    } else if (chore.verb() == Verb.TAKE_WITHIN) {
      steps.signal(signal, timeOf(chore)).ifPresent(it -> receive(signal, it));
    } else {
      Pending<N> letter = steps.nextSignal(signal);
      if (wins(letter, chore)) {
        receive(signal, letter.get());
      }
    }
  }

  private boolean wins(Pending<?> letter, Chore chore) throws Exception {
    if (chore.verb() == Verb.TAKE) {
      return true;
    }
    Pending<?> rival = chore.size() == 0 ? book() : next().timer("late", timeOf(chore));
    boolean wins = steps.first("race", List.of(letter, rival)).equals(letter);
    if (!wins && rival.get() instanceof String booking) {
      bookings.add(booking);
    }
    return wins;
  }

  private void receive(Signal<N> signal, N value) {
    note(signal.name(), value, steps.headersOf(signal));
  }

  private void note(String name, N value, Map<String, String> headers) {
    receipts.add(new Receipt(value.longValue(), name, headers.get("user")));
    trail.add(value);
  }

  private void answer(Request.Taken<N, Long> request) throws Exception {
    note(Shift.REQUEST, request.value(), request.headers());
    long value = request.value().longValue();
    steps.uncancellable(() -> {
      if (Register.isWelcome(value)) {
        request.reply(value);
      } else {
        request.reject("" + value);
      }
    });
  }

  /** Loops, because listeners run during the step. */
  private void file() throws Exception {
    while (filed < receipts.size()) {
      filed = receipts.size();
      steps.uncancellable(() -> fileOnce(List.copyOf(receipts), trail.toString()));
    }
  }

  private void fileOnce(List<Receipt> all, String seen) throws Exception {
    if (identity.isEmpty()) {
      identity = Optional.of(steps.uuid());
    }
    String stored =
        next()
            .step(
                step(
                    "file",
                    () -> {
                      register.file(
                          identity.orElseThrow().toString(), steps.idempotencyKey(), seen, all);
                      return seen;
                    }));
    register.require(stored.equals(seen), "a replay differs", stored + " " + seen);
  }

  // ---- steps and children

  private Step<String> step(String name, Callable<String> effect) {
    return Step.of(
        name,
        String.class,
        () -> {
          register.require(!steps.isReplaying(), "a step works in a replay", name);
          faults.inStep();
          String result = effect.call();
          faults.inStep();
          return result;
        });
  }

  private Pending<String> book() {
    Step<String> book =
        step(
            "book",
            () -> {
              register.booked.add(steps.idempotencyKey());
              return steps.idempotencyKey();
            });
    return next()
        .start(
            book.undo(
                was -> steps.step(step("release", () -> "" + register.booked.remove(was.key())))));
  }

  private void stopStep(Chore chore) throws Exception {
    Pending<String> booking = book();
    if (chore.size() > 0) {
      next().step(step("look", () -> ""));
    }
    booking.cancel();
    try {
      if (chore.size() < 3) {
        bookings.add(booking.get());
      }
    } catch (StepStopped e) {
      trail.add("stopped");
    }
  }

  private void refusedStep() throws Exception {
    try {
      next()
          .step(
              step(
                  "refuse",
                  () -> {
                    throw new Office.GivenUp();
                  }));
    } catch (Office.GivenUp e) {
      trail.add("refused");
    }
  }

  private void sendCourier(Chore chore) throws Exception {
    String name = chore.name().equals("a") ? "a" : "b";
    long value =
        next()
            .step(
                "write",
                Long.class,
                () ->
                    register.letters.size() < Senders.MAX_LETTERS
                        ? register.write(name, true).value
                        : -1);
    if (value < 0) {
      return;
    }
    String id = "courier-" + value;
    boolean hasOwnId = chore.size() % 2 == 0;
    TypedTask<Void> task = Office.COURIER.task(name).header("user", Register.senderOf(value));
    Pending<Void> child = next().start("courier", hasOwnId ? task.id(id) : task);
    child.signal(Office.CARRY.name(), value);
    if (chore.size() > 1) {
      next().step(step("look", () -> ""));
    }
    if (chore.verb() == Verb.CANCEL_COURIER && hasOwnId) {
      trail.add(next().cancelTask("recall", id));
    } else if (chore.verb() == Verb.CANCEL_COURIER) {
      child.cancel();
    }
    try {
      child.get();
    } catch (TasksException e) {
      trail.add("recalled");
    }
  }
}
