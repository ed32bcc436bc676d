package dev.mesh.spring;

import dev.mesh.json.MeshJson;
import dev.mesh.json.ValueMapper;
import dev.mesh.json.modules.ProcessCompat;
import dev.mesh.task.HandlerRegistry;
import dev.mesh.task.Interceptor;
import dev.mesh.task.json.TransactionWarning;
import dev.mesh.task.replay.HandlerRun;
import dev.mesh.task.telemetry.RunCounts;
import dev.mesh.task.telemetry.TraceHeaders;
import dev.mesh.workflow.Workflows;
import io.opentelemetry.api.OpenTelemetry;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apiguardian.api.API;
import org.springframework.beans.factory.InitializingBean;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.SmartLifecycle;
import org.springframework.core.env.Environment;

/**
 * An application's way to its mesh: a peer of its own, or the client starter's connection. Handlers
 * take tasks once all beans exist, and stop before any bean is closed.
 */
@API(status = API.Status.INTERNAL)
public abstract class MeshLifecycle implements InitializingBean, SmartLifecycle {
  private final ConfigurableApplicationContext context;
  private final List<Interceptor> interceptors;
  private volatile boolean isRunning;
  private volatile Optional<OpenTelemetry> telemetry = Optional.empty();

  protected MeshLifecycle(ConfigurableApplicationContext context) {
    this.context = context;
    context.getBeanProvider(ValueMapper.class).ifAvailable(MeshJson::use);
    TransactionWarning.detectWith(Transactions::isOpen);
    HandlerRun.guardThreads(new SpringThreads());
    this.interceptors = context.getBeanProvider(Interceptor.class).orderedStream().toList();
  }

  /** Reads Spring's switch for virtual threads. */
  public static boolean usesVirtualThreads(Environment environment) {
    return !ProcessCompat.isRelease04()
        && environment.getProperty("spring.threads.virtual.enabled", Boolean.class, false);
  }

  protected abstract Workflows workflows();

  protected abstract HandlerRegistry handlers();

  protected abstract RunCounts counts();

  /** Goes on after the handlers are registered, and sees to it that their schedules get stored. */
  protected abstract void begin(List<DeclaredSchedule> schedules);

  /** Lets the running handlers finish, and stops. May be called again, and without a start. */
  protected abstract void end();

  /** Returns the code of a status of Actuator's health. */
  protected abstract String status();

  protected abstract Map<String, String> details();

  /** Returns the application's bean; empty before the start. */
  protected final Optional<OpenTelemetry> telemetry() {
    return telemetry;
  }

  /** Adds the interceptors before any bean can start a task or register a handler. */
  @Override
  public final void afterPropertiesSet() {
    interceptors.forEach(it -> workflows().intercept(it));
  }

  @Override
  public final void start() {
    isRunning = true;
    if (TraceHeaders.hasOpenTelemetry()) {
      telemetry = Optional.ofNullable(context.getBeanProvider(OpenTelemetry.class).getIfUnique());
    }
    begin(HandlerMethod.register(context.getBeanFactory(), handlers()));
  }

  /** Stops after the web server and message listeners, and before executors and connections. */
  @Override
  public final int getPhase() {
    return DEFAULT_PHASE - 4096;
  }

  /** Keeps the tests of Spring 7 from stopping a cached context, which could not start again. */
  public final boolean isPauseable() {
    return false;
  }

  @Override
  public final boolean isRunning() {
    return isRunning;
  }

  @Override
  public final void stop() {
    isRunning = false;
    end();
  }
}
