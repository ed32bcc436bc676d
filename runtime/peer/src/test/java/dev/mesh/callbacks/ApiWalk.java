package dev.mesh.callbacks;

import static dev.mesh.testing.Patience.SOON;
import static org.junit.jupiter.api.Assertions.assertNotNull;

import dev.mesh.Mesh;
import dev.mesh.decision.Proposal;
import dev.mesh.memory.Consistency;
import dev.mesh.memory.Listing;
import dev.mesh.memory.Transaction;
import dev.mesh.memory.WriteOptions;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.locks.Permits;
import dev.mesh.statemachine.Consensus;
import dev.mesh.statemachine.ReplicatedMachine;
import dev.mesh.task.KeySearch;
import dev.mesh.task.Task;
import dev.mesh.task.TaskClaims;
import dev.mesh.task.TaskSearch;
import dev.mesh.task.Tasks;
import dev.mesh.task.data.OutgoingSignal;
import dev.mesh.task.data.TaskRepair;
import dev.mesh.task.schedule.Schedule;
import java.io.InputStream;
import java.io.OutputStream;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/** Calls every method that returns a stage, in {@link Mesh} and in all that it gives access to. */
final class ApiWalk {
  private static final int MAX_TRIES = 100;

  final Set<String> withStages = new TreeSet<>();
  final Set<String> takingCode = new TreeSet<>();

  /** The methods whose stages do not complete on a callback thread. */
  final Set<String> faulty = new TreeSet<>();

  private final Map<Class<?>, Object> samples = new HashMap<>();
  private int names;

  /** A state machine without a state. */
  static class Echo implements ReplicatedMachine {
    @Override
    public Bytes apply(Bytes command) {
      return command;
    }

    @Override
    public Bytes query(Bytes query) {
      return query;
    }

    @Override
    public void writeSnapshot(OutputStream out) {}

    @Override
    public void readSnapshot(InputStream in) {}
  }

  @SuppressWarnings("deprecation")
  ApiWalk() {
    Duration second = Duration.ofSeconds(1);
    Set<String> kinds = Set.of("walk");
    Stream.of(
            new byte[1],
            Bytes.utf8("x"),
            Duration.ofMinutes(2),
            Instant.EPOCH,
            new PeerId("nobody"),
            Task.of("walk"),
            OutgoingSignal.of("nobody", "go", Bytes.EMPTY).id("1"),
            TaskSearch.all(),
            KeySearch.all(),
            Task.Limit.of("walk", 1),
            TaskRepair.delete(),
            new Tasks.Query(Optional.empty(), 1, Optional.empty()),
            new TaskClaims.Claim(
                "w", kinds, kinds, Optional.empty(), 1, second, second, Optional.empty()),
            Schedule.of("walk", "0 3 1 1 *", Task.of("walk")),
            Listing.Query.of(""),
            Transaction.empty().delete("key"),
            WriteOptions.ALWAYS,
            dev.mesh.memory.Write.ALWAYS,
            Consistency.LINEARIZABLE,
            Permits.EXCLUSIVE,
            Proposal.of("walk"),
            Consensus.RAFT,
            Optional.empty(),
            String.class)
        .forEach(it -> samples.put(it.getClass(), it));
    samples.putAll(Map.of(int.class, 1, long.class, 1L, boolean.class, true, Object.class, "x"));
    samples.putAll(Map.of(List.class, List.of(), Set.class, Set.of(), Collection.class, Set.of()));
    samples.put(CompletionStage.class, new CompletableFuture<>());
    samples.put(UnaryOperator.class, (UnaryOperator<String>) text -> text + "+");
    samples.put(Supplier.class, (Supplier<ReplicatedMachine>) Echo::new);
  }

  void visit(Class<?> type, Object service) throws Exception {
    for (Method method : methodsOf(type)) {
      String name = type.getSimpleName() + "." + method.getName();
      if (Stream.of(method.getParameterTypes()).anyMatch(ApiWalk::isCode)) {
        takingCode.add(name);
      }
      Optional<Class<?>> next = serviceIn(method.getGenericReturnType(), new HashSet<>());
      if (!returnsStage(method) && next.isEmpty()) {
        continue;
      }
      Object result = invoke(method, service);
      if (result instanceof CompletionStage<?> stage) {
        withStages.add(name);
        if (!(stage instanceof CallbackFuture) && !endsOnCallbackThread(method, service)) {
          faulty.add(name);
        }
      }
      if (next.isPresent() && next.get() != Mesh.class && next.get() != type) {
        visit(next.get(), valueOf(result));
      }
    }
  }

  /** Tries a stage that derives from another one, until a callback is attached before its end. */
  private boolean endsOnCallbackThread(Method method, Object service) throws Exception {
    for (int tries = 0; tries < MAX_TRIES; tries++) {
      CompletableFuture<Thread> thread = new CompletableFuture<>();
      ((CompletionStage<?>) invoke(method, service))
          .whenComplete((value, failure) -> thread.complete(Thread.currentThread()));
      Thread used = (Thread) valueOf(thread);
      if (!used.equals(Thread.currentThread())) {
        return used.getName().startsWith("mesh-callback-");
      }
    }
    return false;
  }

  private Object invoke(Method method, Object service) throws ReflectiveOperationException {
    return method.invoke(
        service, Stream.of(method.getParameterTypes()).map(this::sample).toArray());
  }

  private Object sample(Class<?> type) {
    Object sample = type == String.class ? "name-" + names++ : samples.get(type);
    assertNotNull(sample, "add a sample of " + type + " to ApiWalk");
    return sample;
  }

  private static Object valueOf(Object result) throws Exception {
    if (result instanceof CompletionStage<?> stage) {
      return valueOf(stage.toCompletableFuture().get(SOON.toSeconds(), TimeUnit.SECONDS));
    }
    return result instanceof Optional<?> optional ? optional.orElseThrow() : result;
  }

  /**
   * Leaves out {@code Mesh.state}, which shows the peer's internals, and the typed layer on its
   * tasks.
   */
  private static List<Method> methodsOf(Class<?> type) {
    return Stream.of(type.getMethods())
        .filter(it -> !Modifier.isStatic(it.getModifiers()))
        .filter(it -> type != Mesh.class || !Set.of("state", "workflows").contains(it.getName()))
        .toList();
  }

  private static boolean returnsStage(Method method) {
    return CompletionStage.class.isAssignableFrom(method.getReturnType());
  }

  private static boolean isCode(Class<?> type) {
    return type.isInterface()
        && !type.isSealed()
        && !Iterable.class.isAssignableFrom(type)
        && Stream.of(type.getMethods()).filter(it -> Modifier.isAbstract(it.getModifiers())).count()
            == 1;
  }

  /** Finds a type of the mesh that returns stages or takes code, also in a type's arguments. */
  private static Optional<Class<?>> serviceIn(Type type, Set<Type> seen) {
    if (type instanceof ParameterizedType generic) {
      return Stream.concat(
              Stream.of(generic.getRawType()), Stream.of(generic.getActualTypeArguments()))
          .flatMap(it -> serviceIn(it, seen).stream())
          .findFirst();
    }
    if (type instanceof Class<?> plain
        && plain.getName().startsWith("dev.mesh.")
        && seen.add(type)) {
      for (Method method : methodsOf(plain)) {
        if (returnsStage(method)
            || (!plain.isRecord()
                && Stream.of(method.getParameterTypes()).anyMatch(ApiWalk::isCode))
            || serviceIn(method.getGenericReturnType(), seen).isPresent()) {
          return Optional.of(plain);
        }
      }
    }
    return Optional.empty();
  }
}
