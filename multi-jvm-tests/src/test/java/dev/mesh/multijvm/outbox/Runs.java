package dev.mesh.multijvm.outbox;

import dev.mesh.workflow.Kind;
import dev.mesh.workflow.TypedTask;
import dev.mesh.workflow.Workflows;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/** A kind of tasks that notes each run. A payload is a label, perhaps padded with spaces. */
final class Runs {
  final Kind<String, Integer> kind;
  private final Queue<String> labels = new ConcurrentLinkedQueue<>();

  Runs(String name) {
    this.kind = Kind.of(name, String.class, Integer.class);
  }

  void handleAt(Workflows workflows) {
    workflows.handle(
        kind,
        (payload, steps) -> {
          labels.add(payload.strip());
          return payload.length();
        });
  }

  /** Returns a name for an id or a key that no other test uses. */
  String name(String label) {
    return kind.name() + "." + label;
  }

  TypedTask<Integer> task(String label) {
    return kind.task(label).id(name(label));
  }

  TypedTask<Integer> task(String label, String key) {
    return task(label).key(name(key));
  }

  /** Returns a task whose payload has this many bytes, with its quotes. */
  TypedTask<Integer> padded(String label, int bytes) {
    return kind.task(label + " ".repeat(bytes - 2 - label.length())).id(name(label));
  }

  List<String> labels() {
    return List.copyOf(labels);
  }
}
