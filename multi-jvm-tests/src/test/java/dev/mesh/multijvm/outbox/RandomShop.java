package dev.mesh.multijvm.outbox;

import dev.mesh.task.Task;
import dev.mesh.task.TasksException.Code;
import dev.mesh.workflow.TaskHandle;
import dev.mesh.workflow.TaskOutbox;
import dev.mesh.workflow.TypedTask;
import dev.mesh.workflow.Workflows;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReferenceArray;

/**
 * Two instances of an application that write random transactions, under faults. Each task has a row
 * in the table {@code orders}, so the database itself says what has committed, and in which order.
 * The seed fixes the transactions, but not how threads interleave.
 */
final class RandomShop implements AutoCloseable {
  static final int ACCOUNTS = 4;
  private static final int WRITERS = 3;
  private static final int TRANSACTIONS = 25;

  final Map<String, TaskHandle<Integer>> handles = new ConcurrentHashMap<>();
  final AtomicInteger lostDeletes = new AtomicInteger();
  final AtomicInteger meshFaults = new AtomicInteger();
  final AtomicInteger lateCommits = new AtomicInteger();

  private final Database database;
  private final Workflows workflows;
  private final Runs runs;
  private final long seed;
  private final Random faults;
  private final AtomicInteger deletes = new AtomicInteger();
  private final AtomicReferenceArray<Instance> instances = new AtomicReferenceArray<>(2);
  private volatile boolean isCalm;

  /** An outbox whose relay deletes nothing more once it has crashed. */
  private record Instance(TaskOutbox outbox, AtomicBoolean hasCrashed) {}

  RandomShop(Database database, Workflows workflows, Runs runs, long seed) throws SQLException {
    this.database = database;
    this.workflows = workflows;
    this.runs = runs;
    this.seed = seed;
    this.faults = new Random(seed);
    database.execute("CREATE TABLE accounts (id INT PRIMARY KEY, orders INT)");
    database.execute("CREATE TABLE orders (label VARCHAR(50), account INT, place INT)");
    for (int account = 0; account < ACCOUNTS; account++) {
      database.execute("INSERT INTO accounts VALUES (%d, 0)".formatted(account));
    }
    instances.set(0, open(0));
    instances.set(1, open(1));
  }

  /** Opens an instance. Only the first has a reliable way to the mesh. */
  private Instance open(int index) throws SQLException {
    AtomicBoolean hasCrashed = new AtomicBoolean();
    Database.Watcher crash =
        sql -> {
          if (sql.startsWith("DELETE")
              && !isCalm
              && (hasCrashed.get() || deletes.getAndIncrement() % 4 == 0)) {
            hasCrashed.set(true);
            lostDeletes.incrementAndGet();
            throw new SQLException("the test has stopped this relay before its delete");
          }
        };
    Workflows way = index == 0 ? workflows : Doors.answering(this::submitUnreliably);
    return new Instance(way.outbox(database.source(crash)), hasCrashed);
  }

  private CompletionStage<?> submitUnreliably(Task task) {
    int draw = isCalm ? -1 : faults.nextInt(15);
    meshFaults.addAndGet(draw >= 0 && draw < 3 ? 1 : 0);
    return switch (draw) {
      case 0 -> Doors.refusal(Code.UNAVAILABLE);
      case 1 -> Doors.refusal(Code.TOO_MUCH);
      case 2 -> Doors.submit(workflows, task).thenCompose(lost -> Doors.refusal(Code.UNAVAILABLE));
      default -> Doors.submit(workflows, task);
    };
  }

  /** Writes all transactions, restarts crashed instances meanwhile, and then ends the faults. */
  void run() throws Exception {
    ExecutorService threads = Executors.newFixedThreadPool(WRITERS);
    try {
      List<Future<?>> writers = new ArrayList<>();
      for (int i = 0; i < WRITERS; i++) {
        writers.add(threads.submit(writer(i)));
      }
      OutboxCases.soon()
          .until(() -> {
            restartCrashed();
            return writers.stream().allMatch(Future::isDone);
          });
      for (Future<?> writer : writers) {
        writer.get();
      }
      isCalm = true;
    } finally {
      threads.shutdownNow();
    }
  }

  private void restartCrashed() throws SQLException {
    for (int i = 0; i < instances.length(); i++) {
      if (instances.get(i).hasCrashed().get()) {
        instances.get(i).outbox().close();
        instances.set(i, open(i));
      }
    }
  }

  private Callable<Void> writer(int writer) {
    return () -> {
      Random random = new Random(new Random(seed + writer).nextLong());
      try (Connection connection = database.begin()) {
        for (int i = 0; i < TRANSACTIONS; i++) {
          transact(connection, "w%d-t%d".formatted(writer, i), random);
        }
      }
      return null;
    };
  }

  private void transact(Connection connection, String name, Random random) throws SQLException {
    TaskOutbox outbox = instances.get(random.nextInt(2)).outbox();
    int account = random.nextInt(ACCOUNTS);
    for (int i = random.nextInt(4); i >= 0; i--) {
      String label = name + "-" + i;
      TypedTask<Integer> task =
          random.nextInt(60) == 0 ? runs.padded(label, OutboxCases.MAX_PAYLOAD) : runs.task(label);
      if (random.nextInt(4) == 0) {
        enqueueWithoutAccount(outbox, connection, label, task);
      } else { // the update locks the account, which gives transactions their order
        Database.execute(
            connection, "UPDATE accounts SET orders = orders + 1 WHERE id = " + account);
        Database.execute(
            connection,
            "INSERT INTO orders SELECT '%s', id, orders FROM accounts WHERE id = %d"
                .formatted(label, account));
        handles.put(label, outbox.enqueue(connection, task.key(runs.name("account" + account))));
      }
    }
    if (random.nextInt(10) < 3) {
      connection.rollback();
      return;
    } else if (random.nextInt(10) == 0) {
      letALaterRowRunFirst(outbox, name + "-overtaker");
    }
    connection.commit();
  }

  private void enqueueWithoutAccount(
      TaskOutbox outbox, Connection connection, String label, TypedTask<Integer> task)
      throws SQLException {
    Database.execute(connection, "INSERT INTO orders (label) VALUES ('%s')".formatted(label));
    handles.put(label, outbox.enqueue(connection, task));
  }

  private void letALaterRowRunFirst(TaskOutbox outbox, String label) throws SQLException {
    try (Connection other = database.begin()) {
      enqueueWithoutAccount(outbox, other, label, runs.task(label, label));
      other.commit();
    }
    OutboxCases.soon().until(() -> runs.labels().contains(label));
    lateCommits.incrementAndGet();
  }

  @Override
  public void close() {
    instances.get(0).outbox().close();
    instances.get(1).outbox().close();
  }
}
