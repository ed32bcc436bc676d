package dev.mesh.langchain4j;

import dev.langchain4j.service.TokenStream;
import dev.langchain4j.service.guardrail.OutputGuardrails;
import dev.langchain4j.service.memory.ChatMemoryAccess;
import dev.langchain4j.service.tool.BeforeToolExecution;
import dev.mesh.workflow.Steps;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Flow;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** The outside of a service and of its token streams, which runs each as an {@link AgentCall}. */
record AgentProxy(
    Class<?> type, Object service, Steps steps, Optional<String> id, boolean hasGuardrails)
    implements InvocationHandler {
  private static final System.Logger LOG = System.getLogger(AgentProxy.class.getName());

  static <T> T of(Class<T> type, InvocationHandler handler) {
    return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
  }

  @Override
  public Object invoke(Object proxy, Method method, Object[] args) throws Throwable {
    Class<?> owner = method.getDeclaringClass();
    Class<?> returned = method.getReturnType();
    if (method.isDefault()) {
      return InvocationHandler.invokeDefault(proxy, method, args);
    } else if (owner == Object.class || owner == ChatMemoryAccess.class) {
      return forward(proxy, service, method, args);
    } else if (CompletionStage.class.isAssignableFrom(returned)
        || returned == Flow.Publisher.class) {
      throw ExactBuilder.unsupported(
          "the method '%s', which returns a %s"
              .formatted(method.getName(), returned.getSimpleName()),
          "return a TokenStream or the value itself, and run parallel agents as children");
    }
    boolean isGuarded =
        hasGuardrails
            || Stream.<AnnotatedElement>of(method, owner, type)
                .anyMatch(it -> it.isAnnotationPresent(OutputGuardrails.class));
    AgentCall call = new AgentCall(steps, id, method, isGuarded);
    method.trySetAccessible(); // the application's interface need not be public
    Object result = call.run(() -> forward(proxy, service, method, args));
    return returned == TokenStream.class
        ? of(TokenStream.class, new Tokens((TokenStream) result, call))
        : result;
  }

  @SuppressWarnings("ReferenceEquality") // a proxy equals only itself
  private static Object forward(Object proxy, Object target, Method method, Object[] args)
      throws Throwable {
    if (method.getDeclaringClass() == Object.class && method.getName().equals("equals")) {
      return proxy == args[0];
    }
    try {
      return method.invoke(target, args);
    } catch (InvocationTargetException e) {
      throw e.getCause();
    }
  }

  private final class Tokens implements InvocationHandler {
    private final TokenStream stream;
    private final AgentCall call;
    private Optional<RuntimeException> swallowed = Optional.empty();
    private boolean hasEndHandler;

    Tokens(TokenStream stream, AgentCall call) {
      this.stream = stream;
      this.call = call;
    }

    @Override
    @SuppressWarnings("unchecked") // the signatures of TokenStream give the types
    public Object invoke(Object proxy, Method method, Object[] args) throws Throwable {
      switch (method.getName()) {
        case "beforeToolExecution" ->
            call.beforeTool = call.beforeTool.andThen((Consumer<BeforeToolExecution>) args[0]);
        case "onError" -> onError((Consumer<Throwable>) args[0]);
        case "ignoreErrors" ->
            onError(it -> LOG.log(System.Logger.Level.WARNING, "a token stream has failed", it));
        case "start" -> call.run(this::start);
        default -> {
          hasEndHandler |= method.getName().equals("onCompleteResponse");
          Object result = forward(proxy, stream, method, args);
          return result instanceof TokenStream ? proxy : result;
        }
      }
      return proxy;
    }

    private void onError(Consumer<Throwable> handler) {
      stream.onError(error -> {
        try {
          Escapes.passOn(error, steps);
          handler.accept(error);
        } catch (RuntimeException e) {
          swallowed = Optional.of(e); // the framework only logs it
          throw e;
        }
      });
    }

    private Object start() {
      if (!hasEndHandler) {
        hasEndHandler = true;
        stream.onCompleteResponse(it -> {}); // without one, the framework skips the guardrails
      }
      stream.start();
      swallowed.ifPresent(it -> Escapes.passOn(it, steps));
      return stream;
    }
  }
}
