package dev.mesh.recipes;

import dev.mesh.task.PermanentFailure;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.TaskHandle;
import dev.mesh.workflow.Workflows;

/** The recipe "Account". */
class Accounts {
  static final Kind<Long, Long> BOOK = Kind.workflow("book", Long.class, Long.class);

  static void register(Workflows workflows) {
    workflows.handle(
        BOOK,
        (cents, steps) -> {
          long balance = steps.keyState(Long.class).orElse(0L) + cents;
          if (balance < 0) {
            throw new PermanentFailure("insufficient funds"); // later bookings go on
          }
          steps.setKeyState(balance);
          return balance;
        });
  }

  static TaskHandle<Long> book(Workflows workflows, String account, String id, long cents) {
    return workflows.start(BOOK.task(cents).id(id).key(account));
  }
}
