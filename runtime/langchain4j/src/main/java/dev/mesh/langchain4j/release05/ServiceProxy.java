package dev.mesh.langchain4j.release05;

import dev.langchain4j.observability.api.AiServiceListenerRegistrar;
import dev.langchain4j.observability.api.event.AiServiceErrorEvent;
import dev.langchain4j.service.AiServiceContext;
import dev.langchain4j.service.TokenStream;
import dev.langchain4j.service.tool.BeforeToolExecution;
import dev.mesh.langchain4j.release05.calls.CallNaming;
import dev.mesh.langchain4j.release05.calls.Invocation;
import dev.mesh.workflow.Steps;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.function.Consumer;

/**
 * The outside of a service and of its token streams. It runs each call as an {@link Invocation},
 * and keeps waits from {@code onError} and from the listeners for errors.
 */
final class ServiceProxy implements InvocationHandler {
  private static final System.Logger LOG = System.getLogger(ServiceProxy.class.getName());

  private final InvocationHandler service;
  private final AiServiceContext context;
  private final Steps steps;
  private final CallNaming naming;

  private ServiceProxy(
      InvocationHandler service, AiServiceContext context, Steps steps, CallNaming naming) {
    this.service = service;
    this.context = context;
    this.steps = steps;
    this.naming = naming;
  }

  static <T> T around(
      Class<T> type, T service, AiServiceContext context, Steps steps, CallNaming naming) {
    AiServiceListenerRegistrar listeners = context.eventListenerRegistrar;
    context.eventListenerRegistrar =
        of(
            AiServiceListenerRegistrar.class,
            (proxy, method, args) ->
                method.getName().equals("fireEvent")
                        && args[0] instanceof AiServiceErrorEvent event
                        && ControlFlow.isEndOfRun(event.error(), steps)
                    ? null
                    : forward(listeners, method, args));
    return of(type, new ServiceProxy(Proxy.getInvocationHandler(service), context, steps, naming));
  }

  static <T> T of(Class<T> type, InvocationHandler handler) {
    return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
  }

  static Object forward(Object target, Method method, Object[] args) throws Throwable {
    try {
      return method.invoke(target, args);
    } catch (InvocationTargetException e) {
      throw e.getCause();
    }
  }

  @Override
  public Object invoke(Object proxy, Method method, Object[] args) throws Throwable {
    if (method.isDefault() || method.getDeclaringClass() == Object.class) {
      return service.invoke(proxy, method, args);
    }
    boolean isGuarded = context.guardrailService().hasOutputGuardrails(method);
    String question = naming.questionOf(context.aiServiceClass, method, args);
    Invocation call = Invocation.of(question, args, isGuarded);
    Object result = run(call, () -> service.invoke(proxy, method, args));
    return method.getReturnType() == TokenStream.class
        ? of(TokenStream.class, new Stream((TokenStream) result, call))
        : result;
  }

  private Object run(Invocation call, Invocation.Work work) throws Throwable {
    try {
      return call.run(work);
    } catch (RuntimeException e) {
      ControlFlow.passOn(e, steps); // the framework wraps the exceptions of guardrails
      throw e;
    }
  }

  private final class Stream implements InvocationHandler {
    private final TokenStream stream;
    private final Invocation call;
    private Consumer<BeforeToolExecution> beforeTool = it -> {};
    private boolean hasEndHandler;

    Stream(TokenStream stream, Invocation call) {
      this.stream = stream;
      this.call = call;
    }

    @Override
    @SuppressWarnings("unchecked") // the signatures of TokenStream give the types
    public Object invoke(Object proxy, Method method, Object[] args) throws Throwable {
      switch (method.getName()) {
        case "beforeToolExecution" ->
            beforeTool = beforeTool.andThen((Consumer<BeforeToolExecution>) args[0]);
        case "onError" -> onError((Consumer<Throwable>) args[0]);
        case "ignoreErrors" ->
            onError(it -> LOG.log(System.Logger.Level.WARNING, "a token stream has failed", it));
        case "start" -> {
          return run(call.withHook(beforeTool), this::start);
        }
        case "equals" -> {
          return args[0] != null
              && Proxy.isProxyClass(args[0].getClass())
              && equals(Proxy.getInvocationHandler(args[0]));
        }
        default -> {
          hasEndHandler |= method.getName().equals("onCompleteResponse");
          Object result = forward(stream, method, args);
          return result instanceof TokenStream ? proxy : result;
        }
      }
      return proxy;
    }

    private void onError(Consumer<Throwable> handler) {
      stream.onError(error -> {
        ControlFlow.passOn(error, steps);
        handler.accept(error);
      });
    }

    private Object start() {
      if (call.isGuarded() && !hasEndHandler) {
        hasEndHandler = true;
        stream.onCompleteResponse(it -> {}); // without one, the framework skips the guardrails
      }
      stream.start();
      return null;
    }
  }
}
