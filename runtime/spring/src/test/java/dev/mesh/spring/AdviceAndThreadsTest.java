package dev.mesh.spring;

import static dev.mesh.testing.Patience.scaledSeconds;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpServer;
import dev.mesh.task.TaskContext;
import dev.mesh.task.TasksException;
import dev.mesh.task.steps.Cancelled;
import dev.mesh.task.steps.Step;
import dev.mesh.workflow.Job;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.Steps;
import dev.mesh.workflow.TaskHandle;
import dev.mesh.workflow.Workflows;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import org.aopalliance.intercept.MethodInterceptor;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.MDC;
import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.i18n.LocaleContextHolder;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.EnableAsync;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.web.client.HttpClientErrorException;
import org.springframework.web.client.RestClient;
import reactor.core.publisher.Mono;

/** Handlers under retry advice, on executors and in transactions, at a peer with one slot. */
@Tag("lane2")
class AdviceAndThreadsTest {
  private static final Duration TIMEOUT = scaledSeconds(120);
  private static final DriverManagerDataSource SOURCE =
      new DriverManagerDataSource("jdbc:h2:mem:advice;DB_CLOSE_DELAY=-1");
  private static final JdbcTemplate DATABASE = new JdbcTemplate(SOURCE);
  private static final PlatformTransactionManager MANAGER =
      new DataSourceTransactionManager(SOURCE);
  private static final List<String> EFFECTS = new CopyOnWriteArrayList<>();

  private static ConfigurableApplicationContext context;

  private static void insert(String row) {
    DATABASE.update("insert into entries values (?)", row);
  }

  private static List<String> rows() {
    return DATABASE.queryForList("select name from entries order by name", String.class);
  }

  private static boolean isFirst(String effect) {
    EFFECTS.add(effect);
    return Collections.frequency(EFFECTS, effect) == 1;
  }

  private static String failOnce(String effect) throws IOException {
    if (isFirst(effect)) {
      throw new IOException(effect + " is busy");
    }
    return effect;
  }

  private static void hang() throws InterruptedException {
    EFFECTS.add("hanging");
    new CountDownLatch(1).await();
  }

  static class Retried {
    @MeshHandler("charges")
    public String charges(Steps steps) throws Exception {
      steps.step("charge", () -> EFFECTS.add("charge"));
      return failOnce("lookup");
    }

    @MeshHandler(value = "charges-exactly", exact = true)
    public String chargesExactly(Steps steps) throws Exception {
      return charges(steps);
    }

    @MeshHandler(value = "calls", retries = 0)
    public String calls(Steps steps) throws Exception {
      return steps.step("call", String.class, () -> failOnce("call"));
    }

    @MeshHandler("stepless")
    public String stepless() throws Exception {
      return failOnce("lookup");
    }

    @MeshHandler("part")
    public void part(Steps steps) throws Exception {
      steps.step("part", () -> EFFECTS.add("part"));
    }

    @MeshHandler("whole")
    public void whole(Steps steps) throws Exception {
      context.getBean(Retried.class).part(steps);
      context.getBean(Retried.class).part(steps);
    }
  }

  static class Bank {
    @Transactional
    public String move() throws InterruptedException {
      insert("debit");
      if (isFirst("move")) {
        hang();
      }
      insert("credit");
      return "moved";
    }
  }

  record Decline(String code) {}

  static class Handlers {
    @MeshHandler(value = "declined", exact = true, retries = 0)
    public void declined(String url, Steps steps) throws Exception {
      try {
        steps.step("charge", () -> RestClient.create(url).post().retrieve().body(String.class));
      } catch (HttpClientErrorException e) {
        EFFECTS.add(
            "%d %s %s"
                .formatted(
                    e.getStatusCode().value(),
                    e.getResponseHeaders().getFirst("retry-after"),
                    e.getResponseBodyAs(Decline.class).code()));
        steps.sleep(Duration.ofMillis(200));
      }
    }

    @MeshHandler(value = "refunds", exact = true, undoGrace = "10ms")
    public void refunds(Steps steps) throws Exception {
      LocaleContextHolder.setLocale(Locale.KOREA);
      steps.step(
          Step.of("charge", () -> hang())
              .undo(was ->
                  steps.step(
                      "refund",
                      () -> EFFECTS.add("refund in " + LocaleContextHolder.getLocale()))));
    }

    @MeshHandler("timed")
    public String timed(Steps steps) throws Exception {
      Bank bank = context.getBean(Bank.class);
      return steps.step(Step.of("move", String.class, bank::move).timeout(scaledSeconds(2)));
    }

    @Async
    @Transactional
    @MeshHandler("deaf")
    public CompletableFuture<String> deaf() {
      insert("debit");
      assertThrows(InterruptedException.class, AdviceAndThreadsTest::hang);
      return CompletableFuture.completedFuture("moved");
    }

    @Async
    @MeshHandler(value = "pays", job = true)
    public CompletableFuture<String> pays(Job job) {
      assertThrows(InterruptedException.class, AdviceAndThreadsTest::hang);
      EFFECTS.add("cancelled: " + job.cancelled());
      return CompletableFuture.completedFuture("unpaid");
    }

    @MeshHandler("audited")
    public void audited() {
      try {
        context.getBean(Bank.class).move();
      } catch (InterruptedException | RuntimeException e) {
        new TransactionTemplate(MANAGER).executeWithoutResult(it -> insert("audit"));
      }
    }

    @Async
    @MeshHandler("reserves")
    public CompletableFuture<String> reserves(Steps steps) throws Exception {
      try {
        steps.step(
            "reserve",
            () -> {
              assertThrows(InterruptedException.class, AdviceAndThreadsTest::hang);
              await().during(Duration.ofMillis(500)).until(() -> !EFFECTS.contains("released"));
              EFFECTS.add("reserved for " + MDC.get("mesh.kind"));
            });
        return CompletableFuture.completedFuture("reserved");
      } catch (Cancelled e) {
        steps.uncancellable(() -> steps.step("release", () -> EFFECTS.add("released")));
        throw e;
      }
    }

    @MeshHandler("leaks")
    public void leaks(String how, TaskContext task) throws Exception {
      LocaleContextHolder.setLocale(Locale.KOREA);
      Runnable leak =
          () -> {
            (how.equals("no bean") ? new DataSourceTransactionManager(SOURCE) : MANAGER)
                .getTransaction(null);
            insert("lost");
          };
      if (how.equals("step")) {
        task.step("leak", () -> leak.run());
      } else if (isFirst("leak")) {
        leak.run();
      }
      if (how.equals("wait")) {
        task.sleep(Duration.ofMillis(1));
      }
    }

    @Transactional
    @MeshHandler("books")
    public boolean books() {
      insert("booked");
      return LocaleContextHolder.getLocaleContext() == null;
    }

    @Transactional
    @MeshHandler("misplaced")
    public void misplaced(Steps steps) throws Exception {
      steps.step("insert", () -> insert("never"));
    }

    @MeshHandler("nested")
    public CompletableFuture<Mono<String>> nested() {
      return CompletableFuture.completedFuture(Mono.just("subscribed"));
    }
  }

  @EnableAsync(proxyTargetClass = true)
  @EnableTransactionManagement(proxyTargetClass = true)
  static class Application {
    @Bean
    PlatformTransactionManager transactions() {
      return MANAGER;
    }

    @Bean
    Retried retried() {
      MethodInterceptor retry =
          call -> {
            try {
              return ((ProxyMethodInvocation) call).invocableClone().proceed();
            } catch (IOException e) {
              return call.proceed();
            }
          };
      ProxyFactory proxy = new ProxyFactory(new Retried());
      proxy.addAdvice(retry);
      return (Retried) proxy.getProxy();
    }
  }

  @BeforeAll
  static void start(@TempDir Path folder) {
    DATABASE.execute("create table entries (name varchar(20))");
    context =
        new SpringApplicationBuilder(
                Application.class, Bank.class, Handlers.class, MeshAutoConfiguration.class)
            .properties(
                Map.of(
                    "mesh.data-dir", folder.toString(),
                    "mesh.tasks.slots", "1",
                    "mesh.replication.groups", "1",
                    "pekko.remote.artery.canonical.port", "0"))
            .run();
  }

  @AfterAll
  static void stop() {
    context.close();
  }

  @BeforeEach
  void forget() {
    EFFECTS.clear();
    DATABASE.update("delete from entries");
  }

  private static TaskHandle<Object> submit(String kind, String payload) {
    return context
        .getBean(Workflows.class)
        .start(Kind.of(kind, String.class, Object.class).task(payload));
  }

  private static Object resultOf(String kind) throws Exception {
    return submit(kind, "").result(TIMEOUT);
  }

  private static void cancelWhenHanging(String kind) {
    TaskHandle<Object> task = submit(kind, "");
    await().atMost(TIMEOUT).until(() -> EFFECTS.contains("hanging"));
    task.cancel();
  }

  @ParameterizedTest
  @ValueSource(strings = {"charges", "charges-exactly"})
  void retryAdviceEndsTheAttemptInsteadOfRepeatingAStep(String kind) throws Exception {
    TaskHandle<Object> task = submit(kind, "");
    assertEquals("lookup", task.result(TIMEOUT));
    assertEquals(List.of("charge", "lookup", "lookup"), EFFECTS);
    assertEquals("lookup is busy", task.view().error().orElseThrow());
    assertTrue(task.view().warnings().get(0).contains("remove the retry advice"));
  }

  @Test
  void anUndoFollowsTheGraceAndHasTheLocaleOfItsCall() {
    TaskHandle<Object> task = submit("refunds", "");
    await().atMost(TIMEOUT).until(() -> EFFECTS.contains("hanging"));
    task.cancel();
    await().atMost(TIMEOUT).until(() -> EFFECTS.size() == 2);

    assertEquals("refund in ko_KR", EFFECTS.get(1));
    assertTrue(task.view().warnings().get(0).contains("grace of 10 ms"));
  }

  @Test
  void retryAdviceGoesAheadIfItRepeatsOnlyWhatHasFailed() throws Exception {
    assertEquals("call", resultOf("calls"));
    assertEquals("lookup", resultOf("stepless"));
  }

  @ParameterizedTest
  @ValueSource(ints = {402, 499})
  void eachExactRunCatchesTheSameHttpError(int status) throws Exception {
    HttpServer bank =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    bank.createContext(
        "/",
        it -> {
          it.getResponseHeaders().add("Content-Type", "application/json");
          it.getResponseHeaders().add("Retry-After", "1");
          it.sendResponseHeaders(status, 0);
          it.getResponseBody().write("{\"code\":\"expired\"}".getBytes(StandardCharsets.UTF_8));
          it.close();
        });
    bank.start();
    try {
      TaskHandle<Object> task =
          submit("declined", "http://127.0.0.1:" + bank.getAddress().getPort());
      task.result(TIMEOUT);
      assertEquals(Collections.nCopies(2, status + " 1 expired"), EFFECTS);
      assertEquals(List.of(), task.view().warnings());
    } finally {
      bank.stop(0);
    }
  }

  @Test
  void aHandlerMayCallAnotherOneTwice() throws Exception {
    resultOf("whole");
    assertEquals(List.of("part", "part"), EFFECTS);
  }

  @ParameterizedTest
  @ValueSource(strings = {"return", "wait", "step", "no bean"})
  void nothingThatAHandlerLeavesOnItsThreadReachesTheNextTask(String how) throws Exception {
    TaskHandle<Object> leaking = submit("leaks", how);
    leaking.result(TIMEOUT);
    assertEquals(true, resultOf("books"));
    assertEquals(List.of("booked"), rows());
    assertTrue(leaking.view().warnings().get(0).contains("has left a transaction open"));
  }

  @Test
  void theTimeOutOfAStepRollsBackItsTransaction() throws Exception {
    assertEquals("moved", resultOf("timed"));
    assertEquals(List.of("credit", "debit"), rows());
  }

  @Test
  void aCancelRollsBackAnAsyncHandlerThatIgnoresItsInterrupt() throws Exception {
    cancelWhenHanging("deaf");
    resultOf("books"); // gets the only slot afterwards
    assertEquals(List.of("booked"), rows());
  }

  @Test
  void aCancelInterruptsAnAsyncJob() {
    cancelWhenHanging("pays");
    await().atMost(TIMEOUT).until(() -> EFFECTS.contains("cancelled: true"));
  }

  @Test
  void aTransactionAfterTheInterruptCommits() {
    cancelWhenHanging("audited");
    await().atMost(TIMEOUT).until(() -> rows().contains("audit"));
    assertEquals(List.of("audit"), rows());
  }

  @Test
  void aCleanupWaitsForTheStepOfAnAsyncHandler() {
    cancelWhenHanging("reserves");
    await().atMost(TIMEOUT).until(() -> EFFECTS.contains("released"));
    assertEquals(List.of("hanging", "reserved for reserves", "released"), EFFECTS);
  }

  @Test
  void aStepInsideATransactionFailsWithItsStack() {
    TaskHandle<Object> task = submit("misplaced", "");
    assertThrows(TasksException.class, () -> task.result(TIMEOUT));
    assertTrue(task.view().stack().orElseThrow().contains("Handlers.misplaced"));
  }

  @Test
  void awaitsAMonoInsideAFuture() throws Exception {
    assertEquals("subscribed", resultOf("nested"));
  }
}
