package dev.mesh.spring;

import dev.mesh.task.replay.HandlerRun;
import dev.mesh.task.replay.host.HandlerWork;
import dev.mesh.task.usercode.WorkingTry;
import java.lang.reflect.Method;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicBoolean;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.springframework.aop.Advisor;
import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.aop.interceptor.AsyncExecutionInterceptor;
import org.springframework.aop.support.DefaultPointcutAdvisor;
import org.springframework.aop.support.annotation.AnnotationMatchingPointcut;

/**
 * The call of a handler's method by one run, on its way through the bean's advice. Advice may move
 * the call to another thread, or repeat it, and the run must learn of both. So the bean's proxy
 * gets three advisors, which do nothing for calls by the application. Thread-safe.
 */
final class HandlerCall {
  private static final String ATTRIBUTE = HandlerCall.class.getName();

  /** The call that this thread has begun, while this thread is outside the method itself. */
  private static final ThreadLocal<HandlerCall> CALLING = new ThreadLocal<>();

  private static final Advisor OUTERMOST = advisor(HandlerCall::attach);
  private static final Advisor AFTER_ASYNC = advisor(HandlerCall::join);
  private static final Advisor INNERMOST = advisor(HandlerCall::enter);

  private final HandlerRun run;
  private final Method method;

  /** The try of a job. Advice may repeat a job freely, because it has no steps. */
  private final Optional<WorkingTry> job;

  private final AtomicBoolean wasEntered = new AtomicBoolean();

  /** The failure of the latest entry into the method. */
  private volatile Optional<Throwable> failure = Optional.empty();

  HandlerCall(HandlerRun run, Method method, Optional<WorkingTry> job) {
    this.job = job;
    this.run = run;
    this.method = method;
  }

  private static Advisor advisor(MethodInterceptor advice) {
    return new DefaultPointcutAdvisor(
        new AnnotationMatchingPointcut(null, MeshHandler.class, true), advice);
  }

  /** Adds the advisors to a bean's innermost proxy, if it has one that can be changed. */
  static void watch(Object bean) {
    Object target = AopProxyUtils.getSingletonTarget(bean);
    if (target instanceof Advised) {
      watch(target);
    } else if (bean instanceof Advised proxy && !proxy.isFrozen() && proxy.indexOf(OUTERMOST) < 0) {
      Advisor[] advisors = proxy.getAdvisors();
      for (int i = advisors.length - 1; i >= 0; i--) {
        if (advisors[i].getAdvice() instanceof AsyncExecutionInterceptor) {
          proxy.addAdvisor(i + 1, AFTER_ASYNC);
        }
      }
      proxy.addAdvisor(0, OUTERMOST);
      proxy.addAdvisor(INNERMOST);
    }
  }

  /** Makes the call. */
  Object during(Callable<Object> invocation) throws Exception {
    return with(this, invocation::call);
  }

  private static <E extends Throwable> Object with(HandlerCall call, HandlerWork<Object, E> work)
      throws E {
    HandlerCall before = CALLING.get();
    CALLING.set(call);
    try {
      return work.call();
    } finally {
      CALLING.set(before);
    }
  }

  /** Puts the call into the invocation, which takes it along to other threads. */
  private static Object attach(MethodInvocation invocation) throws Throwable {
    HandlerCall call = CALLING.get();
    if (call != null && call.method.getName().equals(invocation.getMethod().getName())) {
      ((ProxyMethodInvocation) invocation).setUserAttribute(ATTRIBUTE, call);
    }
    return invocation.proceed();
  }

  private static Object attributeOf(MethodInvocation invocation) {
    return ((ProxyMethodInvocation) invocation).getUserAttribute(ATTRIBUTE);
  }

  /** Takes in an executor's thread before any other advice begins a transaction on it. */
  private static Object join(MethodInvocation invocation) throws Throwable {
    return attributeOf(invocation) instanceof HandlerCall call
        ? call.onThisThread(invocation)
        : invocation.proceed();
  }

  private Object onThisThread(MethodInvocation invocation) throws Throwable {
    return run.onThisThread(
        () -> job.isPresent() ? job.get().include(invocation::proceed) : invocation.proceed());
  }

  private static Object enter(MethodInvocation invocation) throws Throwable {
    if (!(attributeOf(invocation) instanceof HandlerCall call)) {
      return invocation.proceed();
    }
    if (call.job.isEmpty() && call.wasEntered.getAndSet(true)) {
      call.run.enterAgain(
          call.failure.orElseGet(
              () -> new IllegalStateException("advice has not accepted the handler's result")));
      call.failure = Optional.empty();
    }
    try {
      return with(null, () -> call.onThisThread(invocation));
    } catch (Throwable thrown) {
      call.failure = Optional.of(thrown);
      throw thrown;
    }
  }
}
