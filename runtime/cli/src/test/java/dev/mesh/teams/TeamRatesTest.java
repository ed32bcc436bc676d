package dev.mesh.teams;

import static dev.mesh.testing.Patience.scaledSeconds;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The turns and rates of teams, as their callers see them. */
@Tag("lane2")
class TeamRatesTest {
  @TempDir private static Path folder;
  private static SecurePeer peer;
  private static User shop;
  private static User billing;

  @BeforeAll
  static void start() {
    peer = new SecurePeer(folder, "");
    shop = peer.token("shop-app", "team: shop");
    billing = peer.token("billing-app", "team: billing");
  }

  @AfterAll
  static void stop() {
    peer.close();
  }

  private static void setRate(String team, int rate) {
    peer.admin.send("PUT", "/v1/quotas/" + team, "{\"requestsPerSecond\":%s}".formatted(rate)).ok();
  }

  @Test
  void anImportKeepsItsOrderAndItsRate() {
    setRate("billing", 0);
    importTasks("billing.free", 300);
    setRate("billing", 10);
    long startNanos = System.nanoTime();
    importTasks("billing.paced", 40);
    assertTrue(Duration.ofNanos(System.nanoTime() - startNanos).toSeconds() >= 2);
  }

  private static void importTasks(String prefix, int count) {
    List<String> ids = IntStream.range(0, count).mapToObj(it -> prefix + it).toList();
    String line = "{\"id\":\"%s\",\"kind\":\"billing.pay\",\"payload\":\"%s\"}\n";
    String body =
        ids.stream().map(id -> line.formatted(id, "x".repeat(1000))).collect(Collectors.joining());
    String text =
        billing.send("POST", "/v1/tasks", body, "Content-Type", "application/x-ndjson").text();
    assertEquals(
        ids,
        text.lines().map(it -> new User.Answer(200, it, "").ok().path("id").asText()).toList());
  }

  @Test
  void aTeamBeyondItsRateStillEndsItsWork() {
    JsonNode task = shop.claim(shop.submit("shop.order", "shop.pack", ""));
    setRate("shop", 1);
    User.Answer refusal =
        await().atMost(scaledSeconds(120)).until(TeamRatesTest::refusalOfBurst, Objects::nonNull);
    assertTrue(refusal.is("too-much").text().contains("mesh quota shop --rate"));
    assertTrue(refusal.headers().toLowerCase(Locale.ROOT).contains("retry-after"));
    billing.get("/v1/tasks").ok();
    burst(() -> shop.report(task, "progress", "")).forEach(User.Answer::ok);
    burst(() -> shop.post("/v1/work", "kinds: [shop.pack]")).forEach(User.Answer::ok);
    shop.report(task, "result", "result: packed").ok();
  }

  private static User.Answer refusalOfBurst() {
    return burst(() -> shop.get("/v1/tasks/shop.order"))
        .filter(it -> it.status() == 429)
        .findAny()
        .orElse(null);
  }

  private static Stream<User.Answer> burst(Supplier<User.Answer> request) {
    List<CompletableFuture<User.Answer>> all =
        Stream.generate(() -> CompletableFuture.supplyAsync(request, it -> new Thread(it).start()))
            .limit(10)
            .toList();
    return all.stream().map(CompletableFuture::join);
  }
}
