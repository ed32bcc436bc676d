package dev.mesh.spring;

import static java.util.concurrent.CompletableFuture.completedStage;
import static org.springframework.core.annotation.AnnotatedElementUtils.findMergedAnnotation;

import dev.mesh.json.ResultWriter;
import dev.mesh.task.DurableSteps;
import dev.mesh.task.HandlerRegistry;
import dev.mesh.task.PayloadReader;
import dev.mesh.task.Task;
import dev.mesh.task.TaskContext;
import dev.mesh.task.TaskHandler;
import dev.mesh.task.replay.HandlerRun;
import dev.mesh.task.usercode.Returned;
import dev.mesh.wire.JsonFields;
import dev.mesh.workflow.HandledKinds;
import dev.mesh.workflow.Handler;
import dev.mesh.workflow.Job;
import dev.mesh.workflow.JobStep;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.KindHandler;
import dev.mesh.workflow.Steps;
import dev.mesh.workflow.Values;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Parameter;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.springframework.aop.framework.autoproxy.AutoProxyUtils;
import org.springframework.aop.scope.ScopedProxyUtils;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.core.GenericTypeResolver;
import org.springframework.core.MethodIntrospector;
import org.springframework.core.MethodIntrospector.MetadataLookup;
import org.springframework.core.ResolvableType;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.scheduling.annotation.Async;
import org.springframework.util.Assert;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/** Calls a method with {@link MeshHandler} through its bean's proxy, so that advice applies. */
record HandlerMethod(
    Object bean,
    Method method,
    boolean hasStickyCancel,
    Optional<Kind<Void, byte[]>> typed,
    RollbackGuard guard)
    implements TaskHandler, PayloadReader {
  /** Only the peer's library can check a cron expression. */
  private static final boolean HAS_PEER =
      ClassUtils.isPresent("dev.mesh.Mesh", HandlerMethod.class.getClassLoader());

  /** Registers the annotated methods of all beans, after checking all. Returns their schedules. */
  static List<DeclaredSchedule> register(
      ConfigurableListableBeanFactory beans, HandlerRegistry registry) {
    HandlerRun.guardSteps(RollbackGuard::obstacleToStep);
    HandlerRun.guardThreads(new SpringThreads());
    if (Transactions.canBeWatched()) {
      RunTransactions.watch(beans);
    }
    Map<String, HandlerMethod> handlers = new HashMap<>();
    List<DeclaredSchedule> schedules = new ArrayList<>();
    for (String name : beans.getBeanNamesForType(Object.class)) {
      Class<?> type = AutoProxyUtils.determineTargetClass(beans, name);
      if (type == null || ScopedProxyUtils.isScopedTarget(name)) {
        continue;
      }
      MetadataLookup<MeshHandler> lookup = it -> findMergedAnnotation(it, MeshHandler.class);
      for (var found : MethodIntrospector.selectMethods(type, lookup).entrySet()) {
        Method method = found.getKey();
        String kind = Task.checkKind(beans.resolveEmbeddedValue(found.getValue().value()));
        String when = beans.resolveEmbeddedValue(found.getValue().schedule());
        HandlerMethod handler =
            of(
                beans.getBean(name),
                method,
                when.isEmpty() ? 1 : 0,
                found.getValue(),
                typedKind(kind, method, found.getValue(), beans::resolveEmbeddedValue));
        handler.guard.checkDeclaration(type);
        var other = handlers.put(kind, handler);
        if (other != null) {
          throw new IllegalStateException(
              "%s and %s both handle '%s'; remove one".formatted(other.method, method, kind));
        }
        DeclaredSchedule.of(kind, found.getValue(), beans::resolveEmbeddedValue)
            .ifPresent(schedules::add);
      }
    }
    if (HAS_PEER) {
      schedules.forEach(EmbeddedPeer::check);
    }
    handlers.values().forEach(it -> HandlerCall.watch(it.bean));
    handlers.forEach((kind, it) -> it.registerAt(registry, kind));
    return schedules;
  }

  private void registerAt(HandlerRegistry registry, String kind) {
    if (typed.isPresent()) {
      registry.handle(kind, new KindHandler<>(typed.get(), new OfKind(this)));
    } else {
      (hasStickyCancel ? registry.stickyCancel() : registry).handle(kind, this);
    }
    HandledKinds.addAnnotated(kind, ClassUtils.getQualifiedMethodName(method), typed);
  }

  /** The method as the handler of a typed kind. */
  private record OfKind(HandlerMethod method) implements Handler<Void, byte[]>, PayloadReader {
    @Override
    public byte[] run(Void none, Steps steps) throws Exception {
      return method.typed.orElseThrow().isJob()
          ? method.runJob(steps)
          : resultOf(method.handle(steps));
    }

    @Override
    public void readPayload(TaskContext task) {
      method.readPayload(task);
    }
  }

  private static byte[] resultOf(CompletionStage<byte[]> stage) throws Exception {
    try {
      return stage.toCompletableFuture().get();
    } catch (ExecutionException e) {
      ReflectionUtils.rethrowException(e.getCause());
      throw e;
    }
  }

  /** Returns the kind with the annotation's policy; empty for a handler of the released form. */
  private static Optional<Kind<Void, byte[]>> typedKind(
      String name, Method method, MeshHandler policy, UnaryOperator<String> resolve) {
    Kind<Void, byte[]> plain = Kind.of(name, Void.class, byte[].class);
    Function<String, Duration> duration =
        it -> JsonFields.duration("a time of " + name, resolve.apply(it));
    Kind<Void, byte[]> kind = presetOf(name, method, policy).orElse(plain);
    kind = policy.retries() == -1 ? kind : kind.retries(policy.retries());
    kind = policy.waitForFix() ? kind.waitForFix() : kind;
    kind = policy.concurrency() == -1 ? kind : kind.concurrency(policy.concurrency());
    kind = policy.keepAlive() == 0 ? kind : kind.keepAlive(policy.keepAlive());
    kind = policy.timeout().isEmpty() ? kind : kind.timeout(duration.apply(policy.timeout()));
    kind = policy.retention().isEmpty() ? kind : kind.retention(duration.apply(policy.retention()));
    kind = policy.undoGrace().isEmpty() ? kind : kind.undoGrace(duration.apply(policy.undoGrace()));
    kind = policy.doNotRetry().length == 0 ? kind : kind.doNotRetry(policy.doNotRetry());
    kind = policy.strict() ? kind.strict() : kind;
    kind = policy.exact() ? kind.exact() : kind;
    kind = policy.onlyState() ? kind.onlyState() : kind;
    if (policy.backoff().length > 0) {
      Assert.state(
          policy.backoff().length == 2,
          () -> method + " needs two pauses as its backoff, like {\"1s\", \"1m\"}");
      kind = kind.backoff(duration.apply(policy.backoff()[0]), duration.apply(policy.backoff()[1]));
    }
    boolean takesSteps = List.of(method.getParameterTypes()).contains(Steps.class);
    return Optional.of(kind).filter(it -> takesSteps || !it.equals(plain));
  }

  private static Optional<Kind<Void, byte[]>> presetOf(
      String name, Method method, MeshHandler policy) {
    List<Class<?>> parameters = List.of(method.getParameterTypes());
    if (policy.job()) {
      Assert.state(
          !policy.workflow() && parameters.stream().noneMatch(DurableSteps.class::isAssignableFrom),
          () ->
              method
                  + " is a job, which has no steps; let it take a Job, or make it only a workflow");
      return Optional.of(Kind.job(name, Void.class, byte[].class));
    }
    Assert.state(
        !parameters.contains(Job.class),
        () -> method + " takes a Job; add job = true to its @MeshHandler");
    return Optional.of(Kind.workflow(name, Void.class, byte[].class))
        .filter(any -> policy.workflow());
  }

  private static HandlerMethod of(
      Object bean,
      Method method,
      int maxPayloads,
      MeshHandler annotation,
      Optional<Kind<Void, byte[]>> typed) {
    Assert.state(
        Stream.of(method.getParameters()).filter(HandlerMethod::isPayload).count() <= maxPayloads,
        () -> method + " has too many parameters; take one payload, or none with a schedule");
    Method invocable = AopUtils.selectInvocableMethod(method, bean.getClass());
    ReflectionUtils.makeAccessible(invocable);
    return new HandlerMethod(
        bean,
        invocable,
        annotation.stickyCancel(),
        typed,
        new RollbackGuard(method, annotation.failOnRollback()));
  }

  private static boolean isPayload(Parameter parameter) {
    return !List.of(TaskContext.class, DurableSteps.class, Steps.class, Job.class)
        .contains(parameter.getType());
  }

  @Override
  public CompletionStage<byte[]> handle(TaskContext task) throws Exception {
    Object[] arguments = argumentsOf(task);
    if (task instanceof HandlerRun run) {
      guard.watch(run);
      Optional<String> unawaited = warningOfAsync();
      unawaited.ifPresent(run::warn);
      Object result =
          unawaited.isPresent()
              ? invoke(arguments)
              : new HandlerCall(run, method, Optional.empty()).during(() -> invoke(arguments));
      return completedStage(write(task, run.valueOf(result)));
    }
    Object result = invoke(arguments);
    CompletionStage<?> stage =
        result instanceof CompletionStage<?> it
            ? it
            : completedStage(Returned.valueOf(result, new Returned.Watcher() {}));
    return stage.thenApply(value -> write(task, value));
  }

  private Object[] argumentsOf(TaskContext task) {
    return Stream.of(method.getParameters())
        .map(it -> isPayload(it) ? read(task, it) : task)
        .toArray();
  }

  private byte[] runJob(Steps steps) throws Exception {
    Optional<String> unawaited = warningOfAsync();
    unawaited.ifPresent(steps::warn);
    Object[] arguments = argumentsOf(steps);
    return JobStep.run(
        steps,
        job -> {
          Object[] own = Stream.of(arguments).map(it -> it instanceof Steps ? job : it).toArray();
          return unawaited.isEmpty() && steps instanceof HandlerRun run
              ? new HandlerCall(run, method, Optional.of(job.workingTry()))
                  .during(() -> invoke(own))
              : invoke(own);
        },
        it -> write(steps, it));
  }

  private Object invoke(Object[] arguments) throws Exception {
    try {
      return method.invoke(bean, arguments);
    } catch (InvocationTargetException e) {
      ReflectionUtils.rethrowException(e.getCause()); // also the Error with which a step waits
      throw e;
    }
  }

  private byte[] write(TaskContext task, Object value) {
    return value instanceof byte[] raw ? raw : ResultWriter.write(task, value, resultType());
  }

  private Optional<String> warningOfAsync() {
    boolean isAsync =
        method.getReturnType() == void.class
            && (AnnotatedElementUtils.hasAnnotation(method, Async.class)
                || AnnotatedElementUtils.hasAnnotation(method.getDeclaringClass(), Async.class));
    return isAsync
        ? Optional.of(
            "the handler %s is @Async and returns nothing, so its task completes before its work is done; remove @Async, or return a CompletableFuture"
                .formatted(method.getName()))
        : Optional.empty();
  }

  @Override
  public void readPayload(TaskContext task) {
    Stream.of(method.getParameters())
        .filter(HandlerMethod::isPayload)
        .forEach(it -> read(task, it));
  }

  private Object read(TaskContext task, Parameter parameter) {
    Type type = GenericTypeResolver.resolveType(parameter.getParameterizedType(), bean.getClass());
    return type == byte[].class
            || (type == String.class && Values.isPlainText(task.payload(), type))
        ? Values.<Object>read(task.payload(), type)
        : task.<Object>payloadAs(type);
  }

  /** Returns the type of the result, or of its stage; empty if the method leaves it open. */
  private Optional<Type> resultType() {
    ResolvableType type = ResolvableType.forMethodReturnType(method, bean.getClass());
    ResolvableType stage = type.as(CompletionStage.class);
    ResolvableType result = stage.equals(ResolvableType.NONE) ? type : stage.getGeneric();
    return Optional.of(result)
        .filter(it -> it.toClass() != Object.class)
        .map(it -> GenericTypeResolver.resolveType(it.getType(), bean.getClass()))
        .flatMap(Returned::typeOfValue)
        .filter(it -> it != Object.class && it != byte[].class)
        .filter(it -> it instanceof Class || it instanceof ParameterizedType);
  }
}
