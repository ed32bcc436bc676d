package dev.mesh.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.springframework.transaction.TransactionDefinition.PROPAGATION_REQUIRED;
import static org.springframework.transaction.TransactionDefinition.PROPAGATION_REQUIRES_NEW;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import javax.sql.DataSource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.transaction.IllegalTransactionStateException;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.UnexpectedRollbackException;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * Draws programs of services, listeners and failures on two databases, and keeps a model of their
 * transactions. Each transfer writes a debit, enqueues a task, and writes a credit.
 */
final class RandomTransactions {
  private static final int MAX_DEPTH = 4;

  /** A transaction of the database, which several services may share. */
  private static final class Transaction {
    boolean isDoomed;
    boolean hasEnded;
  }

  /** The transactions of a thread; null if a database has none. */
  private record Scope(Transaction own, Transaction other, boolean isInCallback, int depth) {}

  private record Transfer(String id, Scope scope, boolean isInTime, boolean isRefused) {}

  private final PlatformTransactionManager ownManager;
  private final PlatformTransactionManager otherManager;
  private final JdbcTemplate own;
  private final JdbcTemplate other;
  private final boolean hasAutoCommit;
  private final Consumer<String> enqueue;
  private final List<Transfer> transfers = new ArrayList<>();
  private final List<RuntimeException> surprises = new ArrayList<>();
  private Random random;
  private String name;

  /** Needs a table {@code booking (id)} in the outbox's database. */
  RandomTransactions(
      DataSource own,
      PlatformTransactionManager manager,
      boolean hasAutoCommit,
      DataSource other,
      Consumer<String> enqueue) {
    this.own = new JdbcTemplate(own);
    this.ownManager = manager;
    this.hasAutoCommit = hasAutoCommit;
    this.other = new JdbcTemplate(other);
    this.otherManager = new DataSourceTransactionManager(other);
    this.enqueue = enqueue;
  }

  void run(String setUp, long seed) {
    random = new Random(new Random(seed).nextLong());
    name = setUp + "-seed" + seed;
    service(new Scope(null, null, false, 0));
  }

  private void body(Scope scope) {
    for (int left = 1 + random.nextInt(2); left > 0; left--) {
      if (random.nextInt(5) == 0) {
        other.execute("SELECT 1");
      }
      if (scope.depth() < MAX_DEPTH && random.nextBoolean()) {
        service(scope);
      } else {
        transfer(scope);
      }
    }
  }

  private void service(Scope outer) {
    boolean isOwn = random.nextInt(4) > 0;
    Transaction present = isOwn ? outer.own() : outer.other();
    boolean requiresNew = random.nextInt(3) == 0;
    boolean begins = requiresNew || present == null;
    Transaction transaction = begins ? new Transaction() : present;
    Scope scope =
        new Scope(
            isOwn ? transaction : outer.own(),
            isOwn ? outer.other() : transaction,
            outer.isInCallback(),
            outer.depth() + 1);
    TransactionTemplate template = new TransactionTemplate(isOwn ? ownManager : otherManager);
    template.setPropagationBehavior(requiresNew ? PROPAGATION_REQUIRES_NEW : PROPAGATION_REQUIRED);
    try {
      template.executeWithoutResult(status -> {
        for (int left = begins ? random.nextInt(3) : 0; left > 0; left--) {
          listen(scope, transaction);
        }
        body(scope);
        if (random.nextInt(6) == 0) {
          transaction.isDoomed |= !transaction.hasEnded;
          throw new ArithmeticException();
        }
      });
    } catch (ArithmeticException | UnexpectedRollbackException failure) {
      assertTrue(transaction.isDoomed || transaction.hasEnded, name);
    }
  }

  /** A {@code TransactionalEventListener} runs in {@code afterCompletion} by default. */
  private void listen(Scope scope, Transaction transaction) {
    int phase = random.nextInt(4);
    Runnable afterEnd =
        () -> {
          transaction.hasEnded = true;
          try {
            body(new Scope(scope.own(), scope.other(), true, scope.depth() + 1));
          } catch (RuntimeException e) { // Spring would only log it
            surprises.add(e);
          }
        };
    TransactionSynchronizationManager.registerSynchronization(
        new TransactionSynchronization() {
          @Override
          public void beforeCommit(boolean isReadOnly) {
            if (phase == 0) {
              transfer(scope);
            }
          }

          @Override
          public void afterCommit() {
            if (phase == 1) {
              afterEnd.run();
            }
          }

          @Override
          public void afterCompletion(int status) {
            if (phase > 1) {
              afterEnd.run();
            }
          }
        });
  }

  private void transfer(Scope scope) {
    String id = name + "-" + transfers.size();
    boolean isRefused = false;
    own.update("INSERT INTO booking VALUES (?)", id + " debit");
    try {
      enqueue.accept(id);
    } catch (IllegalTransactionStateException refusal) {
      isRefused = true;
    }
    own.update("INSERT INTO booking VALUES (?)", id + " credit");
    transfers.add(new Transfer(id, scope, scope.own() != null && !scope.own().hasEnded, isRefused));
  }

  /** Checks the bookings, refusals and warnings, and returns the tasks that must run. */
  Set<String> check(Set<String> warned) {
    assertEquals(List.of(), surprises);
    Set<String> bookings = Set.copyOf(own.queryForList("SELECT id FROM booking", String.class));
    Set<String> tasks = new TreeSet<>();
    for (Transfer it : transfers) {
      Scope scope = it.scope();
      boolean isStored = it.isInTime() ? !scope.own().isDoomed : hasAutoCommit;
      assertEquals(isStored, bookings.contains(it.id() + " debit"), "debit of " + it);
      assertEquals(isStored, bookings.contains(it.id() + " credit"), "credit of " + it);
      if (it.isInTime() || (hasAutoCommit && scope.own() != null)) {
        assertFalse(it.isRefused(), "refusal of " + it);
      } else if (!hasAutoCommit) {
        assertTrue(it.isRefused() || warned.contains(it.id()), "silent loss of " + it);
      }
      if (it.isInTime() && (!scope.isInCallback() || scope.other() == null)) {
        assertFalse(warned.contains(it.id()), "warning of " + it);
      }
      if (isStored && !it.isRefused()) {
        tasks.add(it.id());
      }
    }
    return tasks;
  }
}
