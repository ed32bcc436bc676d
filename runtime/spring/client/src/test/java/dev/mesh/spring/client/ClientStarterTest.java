package dev.mesh.spring.client;

import static dev.mesh.testing.Patience.scaledSeconds;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.Mesh;
import dev.mesh.client.RemoteMesh;
import dev.mesh.client.RemoteSchedule.Overlap;
import dev.mesh.spring.AutoConfigureTestMesh;
import dev.mesh.spring.DeclaredSchedule;
import dev.mesh.spring.MeshHandler;
import dev.mesh.spring.MeshOutbox;
import dev.mesh.spring.TemporaryMesh;
import dev.mesh.task.Interceptor;
import dev.mesh.task.Task;
import dev.mesh.task.TaskStatus;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.Steps;
import dev.mesh.workflow.TaskHandle;
import dev.mesh.workflow.Workflows;
import io.micrometer.core.instrument.binder.MeterBinder;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.opentelemetry.api.OpenTelemetry;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.context.Context;
import io.opentelemetry.sdk.OpenTelemetrySdk;
import io.opentelemetry.sdk.testing.exporter.InMemorySpanExporter;
import io.opentelemetry.sdk.trace.SdkTracerProvider;
import io.opentelemetry.sdk.trace.data.SpanData;
import io.opentelemetry.sdk.trace.export.SimpleSpanProcessor;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.logging.Logger;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.h2.jdbcx.JdbcDataSource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.actuate.health.HealthIndicator;
import org.springframework.boot.actuate.health.Status;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.availability.ApplicationAvailability;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;

@Tag("lane2")
class ClientStarterTest {
  private static final Duration TIMEOUT = scaledSeconds(120);
  private static final InMemorySpanExporter SPANS = InMemorySpanExporter.create();
  private static final Set<String> INTERCEPTED = ConcurrentHashMap.newKeySet();
  private static final Kind<String, String> ORDER = Kind.of("order", String.class, String.class);
  private static final Kind<String, String> PACK = Kind.of("pack", String.class, String.class);
  private static final Kind<Void, Integer> NARROW = Kind.of("narrow", Void.class, Integer.class);
  private static final Kind<Void, String> SLOW = Kind.of("slow", Void.class, String.class);

  private static ConfigurableApplicationContext context;
  private static Workflows workflows;
  private static RemoteMesh mesh;

  static class Ledger {
    @Transactional
    @MeshHandler(value = "book", retries = 0)
    public void book(Steps steps) throws Exception {
      steps.step("book", () -> {});
    }
  }

  @EnableAutoConfiguration
  @AutoConfigureTestMesh
  static class Application {
    private final AtomicInteger running = new AtomicInteger();

    @Bean
    OpenTelemetry telemetry() {
      return OpenTelemetrySdk.builder()
          .setTracerProvider(
              SdkTracerProvider.builder()
                  .addSpanProcessor(SimpleSpanProcessor.create(SPANS))
                  .build())
          .build();
    }

    @Bean
    DataSource database() {
      JdbcDataSource database = new JdbcDataSource();
      database.setURL("jdbc:h2:mem:client-starter;DB_CLOSE_DELAY=-1");
      return database;
    }

    @Bean
    Interceptor noting() {
      return new Interceptor() {
        @Override
        public void run(Run run, Next next) throws Exception {
          INTERCEPTED.add(run.id());
          next.run();
        }
      };
    }

    @Bean
    Ledger ledger() {
      return new Ledger();
    }

    @MeshHandler("order")
    String order(String item, Steps steps) throws Exception {
      steps.step("charge", () -> {});
      return steps.run(PACK.task(item));
    }

    @MeshHandler("pack")
    String pack(String item) {
      return "packed " + item;
    }

    @MeshHandler(value = "narrow", concurrency = 1)
    int narrow() {
      int atOnce = running.incrementAndGet();
      workflows.start(PACK.task("meanwhile")).result();
      running.decrementAndGet();
      return atOnce;
    }

    @MeshHandler(value = "nightly", schedule = "0 3 * * *", zone = "Europe/Berlin")
    String nightly() {
      return "counted";
    }
  }

  /** Another application at the same mesh. */
  @EnableAutoConfiguration
  static class Stopping {
    private final CountDownLatch started = new CountDownLatch(1);
    private final CountDownLatch mayEnd = new CountDownLatch(1);
    private volatile Workflows own;

    @MeshHandler("slow")
    String slow() throws InterruptedException {
      started.countDown();
      mayEnd.await();
      return own.start(PACK.task("at the stop")).result();
    }
  }

  @EnableAutoConfiguration
  static class Dunning {
    @MeshHandler(value = "dunning", schedule = "${dunning}", overlap = Overlap.SKIP)
    void remind() {}
  }

  @EnableAutoConfiguration
  static class WithDatabase {
    @Bean
    DataSource database() {
      JdbcDataSource database = new JdbcDataSource();
      database.setURL("jdbc:h2:mem:lazy-outbox;DB_CLOSE_DELAY=-1");
      return database;
    }
  }

  record SignUps(MeshOutbox outbox) {}

  @BeforeAll
  static void start() {
    context =
        new SpringApplicationBuilder(Application.class)
            .properties("mesh.worker.name=shop", "mesh.capabilities=gpu")
            .run();
    workflows = context.getBean(Workflows.class);
    mesh = context.getBean(RemoteMesh.class);
    await()
        .atMost(TIMEOUT)
        .until(() -> readiness(context), ReadinessState.ACCEPTING_TRAFFIC::equals);
  }

  @AfterAll
  static void stop() {
    context.close();
  }

  @Test
  void runsTasksWithoutBeingAPeer() {
    Task task = PACK.task("tea").untyped().capabilities(List.of("gpu"));

    assertEquals("shop", mesh.run(task, TIMEOUT).peer().orElseThrow().value());
    assertTrue(INTERCEPTED.contains(task.id()));
    assertEquals(Map.of(), context.getBeansOfType(Mesh.class));
    assertEquals(Status.UP, context.getBean(HealthIndicator.class).health().getStatus());
  }

  private static ConfigurableApplicationContext startOther(String property, Class<?>... sources) {
    String url = "mesh.url=" + context.getBean(TemporaryMesh.class).serve();
    var other = new SpringApplicationBuilder(sources).properties(url, property).run();
    await().atMost(TIMEOUT).until(() -> other.getBean(MeshConnection.class).status(), "UP"::equals);
    return other;
  }

  @Test
  void offRemovesAScheduleAndADashOnlyWarns() {
    Logger log = Logger.getLogger(DeclaredSchedule.class.getName());
    Set<Object> named = ConcurrentHashMap.newKeySet();
    log.setFilter(line -> named.add(line.getParameters()[0]));
    startOther("dunning=@yearly", Dunning.class).close();
    startOther("dunning=-", Dunning.class).close();
    log.setFilter(null);
    assertEquals(Set.of("dunning"), named);
    assertEquals(Overlap.SKIP, mesh.schedules().status("dunning").orElseThrow().timing().overlap());

    startOther("dunning=off", Dunning.class).close();
    assertTrue(mesh.schedules().status("dunning").isEmpty());
  }

  @Test
  void aLazyApplicationRelaysTheRowsOfAnEarlierRun() {
    String lazy = "spring.main.lazy-initialization=true";
    try (var first = startOther(lazy, WithDatabase.class)) {
      assertFalse(first.getBeanFactory().containsSingleton("meshOutbox"), "no bean injects it");
      MeshOutbox stopped = first.getBean(MeshOutbox.class);
      stopped.close();
      stopped.enqueue(PACK.task("left").id("left"));
    }
    try (var second = startOther(lazy, WithDatabase.class, SignUps.class)) {
      await()
          .atMost(TIMEOUT)
          .ignoreExceptions()
          .until(() -> workflows.task(PACK, "left").result(), "packed left"::equals);
      String signUps = second.getBeanNamesForType(SignUps.class)[0];
      assertFalse(second.getBeanFactory().containsSingleton(signUps));
    }
  }

  @Test
  void storesAndRunsSchedules() {
    assertEquals(
        "Europe/Berlin", mesh.schedules().status("nightly").orElseThrow().timing().zone().getId());
    assertEquals(
        "\"counted\"", mesh.result(mesh.schedules().runNow("nightly"), TIMEOUT).value().asUtf8());
  }

  @Test
  void keepsTheConcurrencyOfAKind() {
    List<TaskHandle<Integer>> tasks =
        Stream.generate(() -> workflows.start(NARROW.task(null))).limit(4).toList();

    assertEquals(List.of(1, 1, 1, 1), tasks.stream().map(TaskHandle::result).toList());
  }

  @Test
  void refusesAStepInsideATransaction() {
    String error = mesh.await(mesh.submit(Task.of("book")), TIMEOUT).error().orElseThrow();

    assertTrue(error.contains("transaction"), error);
  }

  @Test
  void relaysTheOutbox() {
    MeshOutbox outbox = context.getBean(MeshOutbox.class);
    TaskHandle<String> task =
        context
            .getBean(TransactionTemplate.class)
            .execute(it -> outbox.enqueue(PACK.task("later")));

    assertEquals(
        "packed later", await().atMost(TIMEOUT).ignoreExceptions().until(task::result, it -> true));
  }

  @Test
  void theSpansOfATaskJoinTheTraceOfItsCaller() {
    Span request =
        context.getBean(OpenTelemetry.class).getTracer("test").spanBuilder("request").startSpan();
    Context.root()
        .with(request)
        .wrapSupplier(() -> workflows.startAsync(ORDER.task("tea")))
        .get()
        .toCompletableFuture()
        .join()
        .result();
    request.end();

    List<SpanData> spans = SPANS.getFinishedSpanItems();
    Map<String, String> names =
        spans.stream().collect(Collectors.toMap(SpanData::getSpanId, SpanData::getName));
    assertEquals(
        Set.of(
            "null > request",
            "request > run order",
            "run order > step charge",
            "run order > run pack"),
        spans.stream()
            .map(it -> names.get(it.getParentSpanId()) + " > " + it.getName())
            .collect(Collectors.toSet()));
  }

  @Test
  void countsRunsUnderTheNamesOfAPeer() {
    PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
    context.getBean(MeterBinder.class).bindTo(registry);
    double before = registry.get("mesh.attempts.succeeded").functionCounter().count();

    workflows.start(PACK.task("one")).result();

    assertEquals(before + 1, registry.get("mesh.attempts.succeeded").functionCounter().count());
    assertEquals(
        List.of(
            "mesh_attempts_failed_total",
            "mesh_attempts_seconds_total",
            "mesh_attempts_succeeded_total"),
        registry
            .scrape()
            .lines()
            .filter(it -> !it.startsWith("#"))
            .map(it -> it.split(" ", 2)[0])
            .sorted()
            .toList());
  }

  @Test
  void theApplicationCanStillRefuseTraffic() {
    AvailabilityChangeEvent.publish(context, ReadinessState.REFUSING_TRAFFIC);
    assertEquals(ReadinessState.REFUSING_TRAFFIC, readiness(context));
    AvailabilityChangeEvent.publish(context, ReadinessState.ACCEPTING_TRAFFIC);
    assertEquals(ReadinessState.ACCEPTING_TRAFFIC, readiness(context));
  }

  @Test
  void aShutdownLetsHandlersFinish() throws InterruptedException {
    String url = "mesh.url=" + context.getBean(TemporaryMesh.class).serve();
    ConfigurableApplicationContext other =
        new SpringApplicationBuilder(Stopping.class)
            .properties(url, "mesh.node.grace-period=2m")
            .run();
    Stopping handler = other.getBean(Stopping.class);
    MeshConnection connection = other.getBean(MeshConnection.class);
    handler.own = other.getBean(Workflows.class);
    TaskHandle<String> task = workflows.start(SLOW.task(null));
    handler.started.await();

    CompletableFuture<Void> closed =
        CompletableFuture.runAsync(other::close, work -> new Thread(work).start());
    await().atMost(TIMEOUT).until(() -> !connection.isRunning());
    handler.mayEnd.countDown();
    closed.join();

    assertEquals(TaskStatus.COMPLETED, mesh.task(task.id()).status());
    assertEquals("packed at the stop", task.result());
  }

  private static ReadinessState readiness(ConfigurableApplicationContext of) {
    return of.getBean(ApplicationAvailability.class).getReadinessState();
  }
}
