package dev.mesh.peer;

import dev.mesh.callbacks.Facade;
import dev.mesh.persistence.Extensions;
import dev.mesh.task.Task;
import dev.mesh.task.Tasks;
import dev.mesh.task.usercode.Interceptors;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Extension;
import org.apache.pekko.actor.typed.ExtensionId;

/**
 * The interceptors that an application has given its peer. They wrap the application's handlers and
 * its own starts, but no start by the HTTP server, a schedule or a built-in kind. Thread-safe.
 */
public record PeerInterceptors(Interceptors all) implements Extension {
  private static final ExtensionId<PeerInterceptors> ID =
      Extensions.typed(system -> new PeerInterceptors(new Interceptors()));

  public static PeerInterceptors get(ActorSystem<?> system) {
    return system.registerExtension(ID);
  }

  /** Returns calls whose starts pass the interceptors, on the caller's thread. */
  public Tasks around(Tasks tasks) {
    InvocationHandler handler = (proxy, method, arguments) -> call(tasks, method, arguments);
    return (Tasks)
        Proxy.newProxyInstance(Tasks.class.getClassLoader(), new Class<?>[] {Tasks.class}, handler);
  }

  /** Each method that starts tasks takes them as its first argument. */
  private Object call(Tasks tasks, Method method, Object[] arguments) {
    Object first = all.isEmpty() || arguments == null ? null : arguments[0];
    if (first instanceof Task task && method.getReturnType() == CompletionStage.class) {
      return all.startAsync(
          task,
          passed -> {
            arguments[0] = passed;
            return ((CompletionStage<?>) Facade.invoke(tasks, method, arguments));
          });
    } else if (first instanceof List<?> batch) {
      try {
        arguments[0] = batch.stream().map(it -> all.start((Task) it)).toList();
      } catch (RuntimeException refusal) {
        return CompletableFuture.failedStage(refusal);
      }
    }
    return Facade.invoke(tasks, method, arguments);
  }
}
