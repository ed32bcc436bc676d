package dev.mesh.spring;

import static dev.mesh.testing.Patience.scaledSeconds;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.PropertyNamingStrategies;
import dev.mesh.Mesh;
import dev.mesh.client.RemoteSchedule;
import dev.mesh.json.MeshJson;
import dev.mesh.json.ValueMapper;
import dev.mesh.task.DurableSteps;
import dev.mesh.task.HandlerRegistry;
import dev.mesh.task.Interceptor;
import dev.mesh.task.PermanentFailure;
import dev.mesh.task.Task;
import dev.mesh.task.TaskContext;
import dev.mesh.task.TaskHandler;
import dev.mesh.task.TaskResult;
import dev.mesh.task.TaskStatus;
import dev.mesh.task.TaskView;
import dev.mesh.task.data.RetentionRule;
import dev.mesh.task.schedule.Schedule;
import dev.mesh.task.steps.Cancelled;
import dev.mesh.task.steps.Step;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.Steps;
import dev.mesh.workflow.TaskHandle;
import dev.mesh.workflow.Workflows;
import io.micrometer.core.instrument.binder.MeterBinder;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.opentelemetry.api.OpenTelemetry;
import io.opentelemetry.sdk.OpenTelemetrySdk;
import io.opentelemetry.sdk.testing.exporter.InMemorySpanExporter;
import io.opentelemetry.sdk.trace.SdkTracerProvider;
import io.opentelemetry.sdk.trace.data.SpanData;
import io.opentelemetry.sdk.trace.export.SimpleSpanProcessor;
import java.io.IOException;
import java.lang.reflect.Method;
import java.nio.file.Path;
import java.time.Duration;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import org.aopalliance.intercept.MethodInterceptor;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.boot.actuate.health.HealthIndicator;
import org.springframework.boot.actuate.health.Status;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.i18n.LocaleContextHolder;
import org.springframework.core.annotation.Order;
import org.springframework.scheduling.annotation.Async;
import reactor.core.publisher.Mono;

@Tag("lane2")
class StarterTest {
  private static final Duration TIMEOUT = scaledSeconds(120);

  private static final InMemorySpanExporter SPANS = InMemorySpanExporter.create();

  @TempDir static Path folder;
  private static ConfigurableApplicationContext context;
  private static Mesh mesh;

  record Line(int unitPrice) {}

  @JsonTypeInfo(use = JsonTypeInfo.Id.SIMPLE_NAME)
  @JsonSubTypes({@JsonSubTypes.Type(Debit.class), @JsonSubTypes.Type(Credit.class)})
  sealed interface Entry {}

  record Debit(int cents) implements Entry {}

  record Credit(int cents) implements Entry {}

  static class Advised {
    @MeshHandler("advised")
    String greet() {
      return "hello";
    }
  }

  @EnableAutoConfiguration
  static class Application {
    @Bean
    ValueMapper snakeCase() {
      return ValueMapper.of(
          MeshJson.newMapper().setPropertyNamingStrategy(PropertyNamingStrategies.SNAKE_CASE));
    }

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
    @Order(2)
    Interceptor inner() {
      return new Signing("b");
    }

    @Bean
    @Order(1)
    Interceptor outer() {
      return new Signing("a");
    }

    @Bean
    TaskHandle<String> startedEarly(Workflows workflows) {
      Kind<Void, String> early = Kind.of("signed-early", Void.class, String.class);
      workflows.handle(early, (none, steps) -> steps.metadata().tags().get("by"));
      return workflows.start(early.task(null));
    }

    @MeshHandler(value = "localized", schedule = "-")
    String localized(Steps steps) throws Exception {
      LocaleContextHolder.setLocale(Locale.KOREA);
      Step<String> ask =
          Step.of("ask", String.class, () -> LocaleContextHolder.getLocale().toString());
      return steps.step(ask.timeout(Duration.ofMinutes(1)));
    }

    @MeshHandler("signed")
    String signed(TaskContext task) {
      return task.metadata().tags().get("by");
    }

    @Bean
    Advised advised() {
      ProxyFactory proxy = new ProxyFactory(new Advised());
      proxy.addAdvice((MethodInterceptor) call -> call.proceed() + "!");
      return (Advised) proxy.getProxy();
    }

    @Bean
    TransactionalHandlers transactional() {
      return TransactionalHandlers.withTransactions();
    }

    @MeshHandler(value = "sticky", stickyCancel = true)
    String goOnAfterCancel(DurableSteps steps) throws Exception {
      try {
        steps.signal("never");
      } catch (Cancelled e) {
        return steps.step("charge", String.class, () -> "charged");
      }
      return "signalled";
    }

    @MeshHandler(
        value = "flaky",
        retries = 2,
        backoff = {"1ms", "${never.set:2ms}"},
        timeout = "1m",
        retention = "7d",
        concurrency = 3)
    int flaky(TaskContext task) throws IOException {
      if (task.attempt() < 3) {
        throw new IOException("503");
      }
      return task.attempt();
    }

    @MeshHandler("sum")
    CompletionStage<Line> sum(List<Line> lines) {
      return CompletableFuture.completedStage(
          new Line(lines.stream().mapToInt(Line::unitPrice).sum()));
    }

    @MeshHandler("reactive")
    Mono<List<Entry>> reactive() {
      return Mono.fromCallable(() -> List.of(new Debit(5)));
    }

    @Async
    @MeshHandler("forgetful")
    void forgetful() {}

    @MeshHandler("invoice")
    String invoice(String id, Steps steps) {
      return "booked " + id;
    }

    @MeshHandler("entries")
    CompletionStage<List<Entry>> entries() {
      return CompletableFuture.completedStage(List.of(new Debit(5), new Credit(7)));
    }

    @MeshHandler(value = "loose", strict = true)
    Map<String, Object> loose() {
      return Map.of("line", new Line(1));
    }

    /** Returns the token of its run, which the tasks of a batch share. */
    @MeshHandler(value = "count", onlyState = true)
    long count(Steps steps) {
      steps.setKeyState(steps.keyState(Integer.class).orElse(0) + 1);
      return steps.token();
    }

    @MeshHandler("bytes")
    byte[] append(TaskContext task, byte[] payload) {
      return new byte[] {payload[0], (byte) task.id().length()};
    }

    @MeshHandler(
        value = "refuse",
        schedule = "${never.set:0 3 29 2 *}",
        zone = "Europe/Berlin",
        overlap = RemoteSchedule.Overlap.SKIP)
    void refuse() {
      throw new PermanentFailure("out of stock");
    }
  }

  @BeforeAll
  static void start() {
    context =
        new SpringApplicationBuilder(Application.class)
            .properties(
                Map.of(
                    "mesh.data-dir", folder.toString(),
                    "mesh.replication.groups", "1",
                    "pekko.remote.artery.canonical.port", "0"))
            .run();
    mesh = context.getBean(Mesh.class).ready().toCompletableFuture().join();
  }

  @AfterAll
  static void stop() {
    HealthIndicator health = context.getBean(HealthIndicator.class);
    await().atMost(TIMEOUT).until(() -> health.health().getStatus(), Status.UP::equals);
    context.close();
    assertTrue(mesh.system().whenTerminated().isCompleted());
    assertEquals(Status.OUT_OF_SERVICE, health.health().getStatus());
  }

  @Test
  void convertsGenericPayloadsWithTheApplicationsMapper() {
    TaskResult result = run(Task.of("sum").payload("[{\"unit_price\":2},{\"unit_price\":3}]"));
    assertEquals(Map.of("unit_price", 5), result.as(Map.class));
  }

  @Test
  void readsATextWithOrWithoutQuotes() {
    assertEquals("booked inv-17", run(Task.of("invoice").payload("inv-17")).as(String.class));
    assertEquals("booked inv-17", run(Task.of("invoice", "inv-17")).as(String.class));
  }

  @Test
  void writesAResultByTheMethodsType() {
    assertEquals(
        List.of(new Debit(5), new Credit(7)),
        run(Task.of("entries")).as(new TypeReference<List<Entry>>() {}));
  }

  @Test
  void awaitsAMonoAndWritesItsValueByItsType() {
    assertEquals(
        List.of(new Debit(5)), run(Task.of("reactive")).as(new TypeReference<List<Entry>>() {}));
  }

  @Test
  void warnsOfAnAsyncHandlerThatReturnsNothing() {
    Kind<Void, Void> kind = Kind.of("forgetful", Void.class, Void.class);
    TaskHandle<Void> task = context.getBean(Workflows.class).start(kind.task(null));
    task.result();
    assertTrue(task.view().warnings().get(0).contains("forgetful is @Async"));
  }

  @Test
  void aStrictHandlerRefusesAResultThatWouldChange() {
    String error =
        assertThrows(CompletionException.class, () -> run(Task.of("loose"))).getMessage();
    assertTrue(error.contains("at 'line', the class Line would arrive as"), error);
  }

  @Test
  void aHandlerThatChangesOnlyTheStateRunsInBatches() {
    Kind<Void, Long> kind = Kind.of("count", Void.class, Long.class);
    Workflows workflows = context.getBean(Workflows.class);
    List<CompletionStage<TaskHandle<Long>>> tasks =
        Stream.generate(() -> workflows.startAsync(kind.task(null).key("k"))).limit(100).toList();

    long claims =
        tasks.stream().map(it -> it.toCompletableFuture().join().result()).distinct().count();

    assertTrue(claims < tasks.size());
    assertEquals(100, workflows.key("k").stateAs(Integer.class).orElseThrow());
  }

  @Test
  void recordsSpansWithTheApplicationsOpenTelemetry() {
    run(Task.of("advised").traceparent("00-%s-%s-01".formatted("a".repeat(32), "b".repeat(16))));
    await()
        .atMost(TIMEOUT)
        .until(
            () -> SPANS.getFinishedSpanItems().stream().map(SpanData::getName).toList(),
            List.of("wait advised", "run advised")::equals);
  }

  @Test
  void anAnnotationsPolicyHoldsForAnySubmitter() {
    Kind<Void, Integer> flaky = Kind.of("flaky", Void.class, Integer.class);
    assertEquals(3, context.getBean(Workflows.class).start(flaky.task(null)).result());
    assertTrue(
        context
            .getBean(Mesh.class)
            .tasks()
            .retentions()
            .toCompletableFuture()
            .join()
            .contains(new RetentionRule("flaky", Duration.ofDays(7), RetentionRule.Source.CODE)));
  }

  @Test
  void aTypedKindRefusesAStepInsideATransaction() {
    String message =
        assertThrows(CompletionException.class, () -> run(Task.of("typed"))).getMessage();
    assertTrue(message.contains("the step 'insert' is inside a transaction"), message);
    assertFalse(TransactionalHandlers.ROWS.contains("typed"));
  }

  @Test
  void registersTheHandlersOfBeansElsewhere() {
    Set<String> kinds = new HashSet<>();
    MeshHandlers.register((kind, handler) -> kinds.add(kind), new Advised(), new Application());
    assertEquals(
        Set.of(
            "advised",
            "count",
            "flaky",
            "invoice",
            "entries",
            "loose",
            "signed",
            "localized",
            "sticky",
            "sum",
            "bytes",
            "refuse",
            "reactive",
            "forgetful"),
        kinds);
  }

  @Test
  void passesBytesAndTheContext() {
    assertArrayEquals(
        new byte[] {7, 3},
        run(Task.of("bytes").id("abc").payload(new byte[] {7})).value().toArray());
  }

  @Test
  void failsATaskWhoseStoredStepWasRolledBack() {
    for (String kind : List.of("waits", "throws")) {
      String message =
          assertThrows(CompletionException.class, () -> run(Task.of(kind).retries(1))).getMessage();
      assertTrue(message.contains("'insert' is stored as done, but the transaction"), message);
      assertFalse(TransactionalHandlers.ROWS.contains(kind));
    }
  }

  @Test
  void failsATaskOnlyIfItsStepHasUsedTheTransaction() {
    run(Task.of("jdbc", false));
    String message =
        assertThrows(CompletionException.class, () -> run(Task.of("jdbc", true))).getMessage();
    assertTrue(message.contains("'charge' is stored as done, but the transaction"), message);
  }

  @Test
  void theTransactionOfAJobIsPartOfItsStep() {
    Kind<String, int[]> job = Kind.job("job", String.class, int[].class);

    assertEquals(2, mesh.workflows().start(job.task("of job")).result()[0]);
    assertEquals(1, Collections.frequency(TransactionalHandlers.ROWS, "of job"));
  }

  @Test
  void refusesACheckpointThatWouldOutliveARollback() {
    run(Task.of("import", true));

    String message =
        assertThrows(CompletionException.class, () -> run(Task.of("import", false))).getMessage();
    assertTrue(message.contains("saves a checkpoint inside a transaction"), message);
  }

  @Test
  void onlyWarnsAnOlderKindOfSuchACheckpoint() {
    var task =
        mesh.workflows().start(Kind.of("older-import", Void.class, Void.class).exact().task(null));
    task.result();

    String warnings = task.view().warnings().toString();
    assertTrue(warnings.contains("saves a checkpoint inside a transaction"), warnings);
  }

  @Test
  void keepsTransactionsThatUndoNoStep() {
    run(Task.of("reads"));
    for (String kind : List.of("commits", "plain", "inside", "trusted")) {
      run(Task.of(kind).retries(1));
      assertEquals(1, Collections.frequency(TransactionalHandlers.ROWS, kind), kind);
    }
  }

  @Test
  void findsTheHandlersThatDeclareATransactionWithWrites() {
    assertEquals(
        List.of("commits", "fails", "job", "plain", "trusted", "typed", "waits"),
        Stream.of(TransactionalHandlers.class.getMethods())
            .filter(it -> Transactions.isDeclared(it, TransactionalHandlers.class))
            .map(Method::getName)
            .sorted()
            .toList());
  }

  @Test
  void runsNoNewStepAfterAStickyCancel() {
    mesh.tasks().enqueue(Task.of("sticky").id("s")).toCompletableFuture().join();
    await()
        .atMost(TIMEOUT)
        .until(() -> view("s", Duration.ZERO).why().orElse("").contains("never"));
    mesh.tasks().cancel("s").toCompletableFuture().join();
    await()
        .atMost(TIMEOUT)
        .ignoreExceptions()
        .until(() -> view("s:cleanup", TIMEOUT).status() == TaskStatus.COMPLETED);
    assertEquals("", view("s:cleanup", TIMEOUT).result().orElseThrow().asUtf8());
  }

  private static TaskView view(String id, Duration wait) {
    return mesh.tasks().await(id, wait).toCompletableFuture().join();
  }

  @Test
  void callsTheHandlerThroughItsProxy() {
    assertEquals("hello!", run(Task.of("advised")).as(String.class));
  }

  @Test
  void failsTheTaskWithTheHandlersException() {
    String message =
        assertThrows(CompletionException.class, () -> run(Task.of("refuse"))).getMessage();
    assertTrue(message.contains("out of stock"), message);
  }

  @Test
  void storesTheSchedule() {
    var schedule =
        await()
            .atMost(TIMEOUT)
            .ignoreExceptions()
            .until(
                () -> mesh.schedules().get("refuse").toCompletableFuture().join(),
                it -> it.isPresent())
            .orElseThrow();
    assertEquals("0 3 29 2 *", schedule.when());
    assertEquals(Schedule.Overlap.SKIP, schedule.overlap());
    assertEquals(ZoneId.of("Europe/Berlin"), schedule.zone());
  }

  static class Twice {
    @MeshHandler("twice")
    void one() {}

    @MeshHandler("twice")
    void other() {}
  }

  static class ScheduledWithPayload {
    @MeshHandler(value = "nightly", schedule = "@daily")
    void run(Line line) {}
  }

  @Test
  void appliesTheInterceptorsInTheirOrder() {
    assertEquals("ab", run(Task.of("signed")).as(String.class));
  }

  @Test
  void aKitGetsTheInterceptorsWithTheHandlers() {
    List<Interceptor> given = new ArrayList<>();
    class Kit implements HandlerRegistry, Interceptor.Registry {
      @Override
      public void handle(String kind, TaskHandler handler) {}

      @Override
      public void intercept(Interceptor interceptor) {
        given.add(interceptor);
      }
    }
    MeshHandlers.register(new Kit(), context.getBeanFactory());
    assertEquals(List.of(new Signing("a"), new Signing("b")), given);
  }

  @Test
  void theInterceptorsApplyBeforeAllBeansExist() {
    assertEquals("ab", context.getBean("startedEarly", TaskHandle.class).result());
  }

  @Test
  void aStepOnAnotherThreadHasTheLocaleOfItsHandler() {
    assertEquals("ko_KR", run(Task.of("localized")).as(String.class));
  }

  @Test
  void countsRunsForMicrometer() {
    SimpleMeterRegistry registry = new SimpleMeterRegistry();
    context.getBean(MeterBinder.class).bindTo(registry);
    double before = registry.get("mesh.attempts.succeeded").functionCounter().count();

    run(Task.of("advised"));

    assertTrue(registry.get("mesh.attempts.succeeded").functionCounter().count() > before);
  }

  @Test
  void refusesHandlersThatCannotWork() {
    assertRefused(Twice.class, "both handle 'twice'");
    assertRefused(ScheduledWithPayload.class, "none with a schedule");
  }

  private static void assertRefused(Class<?> bean, String expected) {
    try (var beans = new AnnotationConfigApplicationContext(bean)) {
      String message =
          assertThrows(
                  IllegalStateException.class,
                  () -> HandlerMethod.register(beans.getBeanFactory(), mesh.tasks()))
              .getMessage();
      assertTrue(message.contains(expected), message);
    }
  }

  private static TaskResult run(Task task) {
    return mesh.tasks().submit(task).toCompletableFuture().join();
  }
}
