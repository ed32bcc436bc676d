import dev.mesh.task.steps.Step;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.Steps;
import java.util.List;

/** The same worker with exact kinds, and with the verbs that only they have. */
public final class ExactInterpreter extends TypedInterpreter {
  public static void main(String[] args) throws InterruptedException {
    new ExactInterpreter().serve(args[0]);
  }

  @Override
  <P, R> Kind<P, R> kind(String name, Class<P> payload, Class<R> result) {
    return super.kind(name, payload, result).exact();
  }

  @Override
  void run(Statement it, Steps steps, List<String> got) throws Exception {
    switch (it.verb()) {
      case "steps" ->
          got.addAll(it.each(n -> steps.withId(n).step(step(steps, it.name(), it.value(n)))));
      case "repeatable" ->
          got.addAll(it.each(n -> steps.step(step(steps, it.nameOf(n), it.value(n)).repeatable())));
      case "undos" ->
          got.addAll(it.each(n -> steps.step(withUndo(steps, it.nameOf(n), it.value(n)))));
      case "unwind" -> steps.unwind();
      case "listen" -> {
        try (var listening = steps.listen(ITEM, got::add)) {
          timer(steps, it.name()).get();
        }
      }
      default -> super.run(it, steps, got);
    }
  }

  private static Step<String> withUndo(Steps steps, String name, String value) {
    return step(steps, name, value)
        .undo(was -> steps.step(step(steps, name + "-back", was.result().orElseThrow())));
  }
}
