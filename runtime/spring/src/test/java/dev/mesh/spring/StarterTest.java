package dev.mesh.spring;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.PropertyNamingStrategies;
import dev.mesh.Mesh;
import dev.mesh.json.MeshJson;
import dev.mesh.json.ValueMapper;
import dev.mesh.task.PermanentFailure;
import dev.mesh.task.Task;
import dev.mesh.task.TaskContext;
import dev.mesh.task.TaskResult;
import java.nio.file.Path;
import java.time.Duration;
import java.time.ZoneId;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import org.aopalliance.intercept.MethodInterceptor;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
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

class StarterTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  @TempDir static Path folder;
  private static ConfigurableApplicationContext context;
  private static Mesh mesh;

  record Line(int unitPrice) {}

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
    Advised advised() {
      ProxyFactory proxy = new ProxyFactory(new Advised());
      proxy.addAdvice((MethodInterceptor) call -> call.proceed() + "!");
      return (Advised) proxy.getProxy();
    }

    @MeshHandler("sum")
    CompletionStage<Line> sum(List<Line> lines) {
      return CompletableFuture.completedStage(
          new Line(lines.stream().mapToInt(Line::unitPrice).sum()));
    }

    @MeshHandler("bytes")
    byte[] append(TaskContext task, byte[] payload) {
      return new byte[] {payload[0], (byte) task.id().length()};
    }

    @MeshHandler(value = "refuse", schedule = "${never.set:0 3 29 2 *}", zone = "Europe/Berlin")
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
                    "pekko.logger-startup-timeout", "2m",
                    "pekko.remote.artery.bind.bind-timeout", "2m",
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
  void passesBytesAndTheContext() {
    assertArrayEquals(
        new byte[] {7, 3},
        run(Task.of("bytes").id("abc").payload(new byte[] {7})).value().toArray());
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
