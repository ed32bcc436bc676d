package dev.mesh.cli.task;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.cli.client.ClientOptions;
import dev.mesh.cli.client.PlainText;
import dev.mesh.cli.client.Table;
import dev.mesh.cli.client.TaskText;
import dev.mesh.client.ClientException;
import dev.mesh.client.Reply;
import dev.mesh.client.operator.TaskBids;
import dev.mesh.protocols.ShellWords;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.task.TaskStatus;
import dev.mesh.task.TaskView;
import dev.mesh.wire.Refusal;
import java.util.Optional;

/** Prints the answer to {@code mesh task --why}: one line about the task, and then its bids. */
final class WhyText {
  private static final String CANCEL = "let the undos begin          mesh cancel %s";
  private static final String RERUN =
      "repeat a call of an undo     mesh repair rerun %s --from CALL";
  private static final String WAYS_OUT =
      """
      The task's work is neither finished nor undone. The ways out:
        fix the cause, and go on     mesh retry %1$s
        %2$s
        say how a call has ended     mesh repair supply %1$s CALL --result JSON (or --failure MESSAGE)
        end it, and undo nothing     mesh terminate %1$s\
      """;

  private WhyText() {}

  static void print(ClientOptions mesh, Reply<TaskView> task) {
    mesh.printUnlessJson(TaskText.explain(mesh, task.value()));
    if (task.value().isStuck() && !mesh.json()) {
      String id = ShellWords.operand(task.value().id());
      mesh.console()
          .report(
              WAYS_OUT.formatted(
                  id, isUndoing(task.value()) ? RERUN.formatted(id) : CANCEL.formatted(id)));
    }
    if (!mesh.json()) {
      reportUnread(mesh, task.value());
    }
    readBids(mesh, task.value().id())
        .ifPresent(bids -> {
          ((ObjectNode) task.json()).setAll((ObjectNode) bids.json());
          if (!bids.value().bids().isEmpty() && !mesh.json()) {
            // Scripts rely on the single line of standard output.
            mesh.console().report(describe(bids.value(), task.value().status()));
          }
        });
    mesh.printIfJson(task.json());
  }

  /** Returns whether the ending has begun, after which a cancel changes nothing. */
  private static boolean isUndoing(TaskView task) {
    return task.output().steps().stream().anyMatch(it -> EntryKind.UNWIND.matches(it.name()));
  }

  private static void reportUnread(ClientOptions mesh, TaskView task) {
    TaskText.unread(task).forEach(mesh.console()::report);
    if (task.status() == TaskStatus.QUEUED && task.attempt() > 0 && task.unreadCount() > 0) {
      mesh.console()
          .report(
              "If the handler's code has changed, and reads such a signal now: mesh repair redeliver %s SIGNAL"
                  .formatted(ShellWords.operand(task.id())));
    }
  }

  /** Returns the bids if it can. A peer without a majority can still show the task, but no bids. */
  private static Optional<Reply<TaskBids>> readBids(ClientOptions mesh, String id) {
    try {
      return Optional.of(mesh.operator().bids(id));
    } catch (ClientException e) {
      // A peer of 0.5 lacks the route, and a later one refuses it below feature level 4.
      if (!e.isAbout(Refusal.ROUTE) && e.reason() != ClientException.Reason.INVALID) {
        mesh.console().report("mesh: the task's bids are not available: " + e.getMessage());
      }
      return Optional.empty();
    }
  }

  private static String describe(TaskBids all, TaskStatus status) {
    Table table =
        new Table(
            status == TaskStatus.QUEUED ? "bids now" : "bids at the award",
            "score",
            "capability",
            "load",
            "performance",
            "resources",
            "fate");
    for (TaskBids.Bid it : all.bids()) {
      table.row(
          it.worker(),
          digits(it.score()),
          digits(it.capability()),
          digits(it.load()),
          digits(it.performance()),
          digits(it.resources()),
          inWords(it.fate()));
    }
    int more = all.bidders() - all.bids().size();
    return "\n" + String.join("\n", table.lines()) + (more > 0 ? "\nand " + more + " more" : "");
  }

  private static String digits(double score) {
    return PlainText.format("%.3f", score);
  }

  private static String inWords(String fate) {
    return switch (fate) {
      case "cached" -> "won with a cached history";
      case "busy" -> "busy or not asking";
      case "failed-here" -> "an earlier try went wrong here";
      case "hot" -> "on a hot machine";
      default -> fate;
    };
  }
}
