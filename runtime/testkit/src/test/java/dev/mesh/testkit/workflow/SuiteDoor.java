package dev.mesh.testkit.workflow;

import dev.mesh.task.TasksException;
import dev.mesh.task.TasksException.Code;
import dev.mesh.task.data.OutgoingSignal;
import dev.mesh.task.usercode.Interceptors;
import dev.mesh.workflow.Door;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Answers the calls that a {@link SuiteRun} makes to other tasks, as histories.md defines. */
record SuiteDoor(List<String> trace) implements InvocationHandler {
  static Door tracingTo(List<String> trace) {
    return (Door)
        Proxy.newProxyInstance(
            Door.class.getClassLoader(), new Class<?>[] {Door.class}, new SuiteDoor(trace));
  }

  @Override
  public Object invoke(Object door, Method method, Object[] arguments) throws Throwable {
    return switch (method.getName()) {
      case "interceptors" -> new Interceptors();
      case "signal" -> send("signal", (OutgoingSignal) arguments[0]);
      case "signalOrStart" -> send("start", (OutgoingSignal) arguments[1]);
      case "glance" -> refusal(Code.NOT_FOUND);
      case "cancelIfOpen" -> {
        trace.add("cancel " + arguments[0]);
        yield refusal(Code.NOT_FOUND);
      }
      default -> InvocationHandler.invokeDefault(door, method, arguments);
    };
  }

  private CompletionStage<Boolean> send(String verb, OutgoingSignal signal) {
    trace.add(String.join(" ", verb, signal.taskId(), signal.id().orElseThrow()));
    return switch (signal.taskId()) {
      case "missing" -> refusal(Code.NOT_FOUND);
      case "ended" -> refusal(Code.CONFLICT);
      case "down" -> refusal(Code.UNAVAILABLE);
      default -> CompletableFuture.completedStage(true);
    };
  }

  private static CompletionStage<Boolean> refusal(Code code) {
    return CompletableFuture.failedStage(new TasksException(code, "refused"));
  }
}
