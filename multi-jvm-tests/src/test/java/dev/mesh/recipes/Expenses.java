package dev.mesh.recipes;

import dev.mesh.workflow.Kind;
import dev.mesh.workflow.Signal;
import dev.mesh.workflow.Workflows;
import java.time.Duration;
import java.util.Optional;

/** The recipe "Approval". */
class Expenses {
  record Expense(String employee, long cents) {}

  interface Office {
    void ask(String key, String claim, Expense expense);

    void pay(String key, Expense expense);
  }

  static final Kind<Expense, String> CLAIM = Kind.workflow("claim", Expense.class, String.class);
  static final Signal<Boolean> APPROVED = Signal.of("approved", Boolean.class);

  static void register(Workflows workflows, Office office) {
    workflows.handle(
        CLAIM,
        (expense, steps) -> {
          steps.step("ask", () -> office.ask(steps.idempotencyKey(), steps.id(), expense));
          Optional<Boolean> approved = steps.signal(APPROVED, Duration.ofDays(7));
          if (!approved.orElse(false)) {
            return approved.isPresent() ? "rejected" : "unanswered";
          }
          steps.step("pay", () -> office.pay(steps.idempotencyKey(), expense));
          return "paid";
        });
  }

  static void answer(Workflows workflows, String id, boolean approved) {
    workflows.task(CLAIM, id).signal(APPROVED, approved);
  }
}
