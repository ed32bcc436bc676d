package dev.mesh.multijvm.bank;

import dev.mesh.task.TasksException;
import dev.mesh.task.steps.Undo;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.Request;
import dev.mesh.workflow.Steps;
import dev.mesh.workflow.TypedTask;
import dev.mesh.workflow.Workflows;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Moves money in two ways. A transfer has no key, and calls one account after the other. A payment
 * holds its own account while it calls the other one, so opposite payments wait for each other.
 *
 * @param name the beginning of this bank's kinds. All banks share the accounts
 * @param isExact whether the kinds are exact. A transfer then waits for an approval after its
 *     withdrawal, which a cancel undoes
 */
public record Bank(String name, boolean isExact) {
  /** The bank that the peers and the worker handle. */
  public static final Bank SHARED = new Bank("shared", false);

  /** The bank that only the worker handles. The peers may leave it nothing of the other one. */
  public static final Bank OUTSIDE = new Bank("outside", false);

  /** Tells an exact transfer whether it may go on. The reply is the outcome of its withdrawal. */
  public static final Request<Boolean, Outcome> APPROVE =
      Request.of("approve", Boolean.class, Outcome.class);

  private static final Duration KEY_WAIT = Duration.ofMillis(500);

  /** An amount on its way between two accounts. */
  public record Move(int number, String from, String to, int amount) {}

  /** How a move has ended. */
  public enum Outcome {
    DONE,
    NOT_COVERED,
    BUSY,
    CANCELLED
  }

  public Bank exact() {
    return new Bank("exact-" + name, true);
  }

  public TypedTask<Outcome> transfer(Move move) {
    return kind("transfer").task(move);
  }

  public TypedTask<Outcome> payment(Move move) {
    return kind("pay").task(move).key(move.from());
  }

  private Kind<Move, Outcome> kind(String action) {
    Kind<Move, Outcome> kind = Kind.of(name + "-" + action, Move.class, Outcome.class).retries(10);
    return isExact ? kind.exact() : kind;
  }

  void handleAt(Workflows workflows) {
    workflows.handle(kind("withdraw"), Bank::withdraw);
    workflows.handle(kind("deposit"), Bank::deposit);
    workflows.handle(kind("refund"), Bank::refund);
    workflows.handle(kind("transfer"), this::runTransfer);
    workflows.handle(kind("pay"), this::pay);
  }

  private static Account accountOf(Steps steps) {
    return steps.keyState(Account.class).orElse(Account.NEW);
  }

  private static Outcome withdraw(Move move, Steps steps) {
    Account account = accountOf(steps);
    if (account.balance() < move.amount()) {
      return Outcome.NOT_COVERED;
    }
    steps.setKeyState(account.book(-move.amount()));
    return Outcome.DONE;
  }

  private static Outcome deposit(Move move, Steps steps) {
    steps.setKeyState(accountOf(steps).book(move.amount()));
    return Outcome.DONE;
  }

  private static Outcome refund(Move move, Steps steps) {
    steps.setKeyState(accountOf(steps).refund(move.amount()));
    return Outcome.DONE;
  }

  private Outcome runTransfer(Move move, Steps steps) throws Exception {
    Outcome withdrawal =
        isExact
            ? withdrawUntilApproved(move, steps)
            : steps.run(kind("withdraw").task(move).key(move.from()));
    return withdrawal == Outcome.DONE
        ? steps.run(kind("deposit").task(move).key(move.to()))
        : withdrawal;
  }

  private Outcome withdrawUntilApproved(Move move, Steps steps) throws Exception {
    Undo<Outcome> refund =
        was -> {
          if (was.result().orElseThrow() == Outcome.DONE) {
            steps.run(kind("refund").task(move).key(move.from()));
          }
        };
    Outcome withdrawal =
        steps.start("withdraw", kind("withdraw").task(move).key(move.from()), refund).get();
    AtomicBoolean isApproved = new AtomicBoolean();
    steps.listen(
        APPROVE,
        asked -> {
          isApproved.set(asked.value());
          asked.reply(withdrawal);
        });
    steps.until(isApproved::get);
    return withdrawal;
  }

  private Outcome pay(Move move, Steps steps) throws Exception {
    Account account = accountOf(steps).withPayment(move.number());
    steps.setKeyState(account);
    if (account.balance() < move.amount()) {
      return Outcome.NOT_COVERED;
    }
    try {
      steps.run(kind("deposit").task(move).key(move.to()).with(it -> it.keyWait(KEY_WAIT)));
    } catch (TasksException neverRun) {
      return Outcome.BUSY;
    }
    return withdraw(move, steps);
  }
}
