package dev.mesh.passes;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/** Draws passes and their uses, and compares each answer with a model of the rights. */
abstract class DrawnCases extends PassFixture {
  private static final long SEED = Long.getLong("passes.seed", 1);
  private static final String OTHER = "https://other.example.org";

  /** The kinds of the tasks by their ids. */
  private static final Map<String, String> KINDS =
      Map.of("a.1", "a.mail", "a.2", "a.pdf", "b.1", "a.mail", "b.2", "b.x", "plain", "resize");

  private static final List<String> TASKS = KINDS.keySet().stream().sorted().toList();

  /** A token, with the tasks that it may read, and those that it may signal. */
  private record Issuer(String name, String fields, List<String> reads, List<String> signals) {}

  private static final List<Issuer> ISSUERS =
      List.of(
          new Issuer("unscoped", "'role':'work'", TASKS, TASKS),
          new Issuer("reader", "'role':'read'", TASKS, List.of()),
          new Issuer(
              "team", "'team':'a'", List.of("a.1", "a.2", "b.1"), List.of("a.1", "a.2", "b.1")),
          new Issuer("team-reader", "'team':'b','role':'read'", List.of("b.1", "b.2"), List.of()),
          new Issuer(
              "mailer",
              "'team':'a','onlyKinds':['a.mail']",
              List.of("a.1", "b.1"),
              List.of("a.1", "b.1")),
          new Issuer("resizer", "'onlyKinds':['resize']", List.of("plain"), List.of("plain")));

  private record Drawn(
      String path,
      Issuer issuer,
      String task,
      boolean isSignal,
      boolean isBound,
      Instant expires) {}

  private final SplittableRandom random = new SplittableRandom(SEED);
  private final Map<Issuer, Caller> callers = new HashMap<>();
  private final List<Drawn> passes = new ArrayList<>();
  private final Set<Issuer> revoked = new HashSet<>();
  private final Set<Drawn> sent = new HashSet<>();

  @Test
  void aPassAllowsItsGrantAndNeverMoreThanItsIssuer() {
    KINDS.forEach(PassFixture::submit);
    for (Issuer issuer : ISSUERS) {
      callers.put(issuer, newToken(issuer.name(), issuer.fields()));
      for (String task : TASKS) {
        issue(issuer, task, false);
        issue(issuer, task, true);
      }
    }
    revoke(ISSUERS.get(random.nextInt(ISSUERS.size())));
    Instant briefOnesEnd = Instant.now().plusSeconds(1);
    await()
        .until(() -> passes.stream().noneMatch(it -> isBetweenNowAnd(briefOnesEnd, it.expires())));

    for (int i = 0; i < 150; i++) {
      use(passes.get(random.nextInt(passes.size())));
    }
    assertTrue(sent.size() > 1, "too few signals were drawn");
    for (String task : TASKS) {
      assertEquals(
          sent.stream().filter(it -> it.task().equals(task)).map(Drawn::path).sorted().toList(),
          signalsOf(task).stream().sorted().toList());
    }
  }

  private static boolean isBetweenNowAnd(Instant end, Instant time) {
    return time.isAfter(Instant.now()) && !time.isAfter(end);
  }

  private void issue(Issuer issuer, String task, boolean isSignal) {
    boolean isBound = random.nextBoolean();
    String fields =
        (random.nextInt(5) == 0 ? "'ttl':'1s'" : "'ttl':'1h'")
            + (isSignal ? ",'signal':'s'" : "")
            + (isBound ? ",'origin':'" + SHOP + "'" : "");
    Answer answer = callers.get(issuer).askForPass(task, fields);
    boolean isAllowed = (isSignal ? issuer.signals() : issuer.reads()).contains(task);

    assertEquals(isAllowed ? 201 : 403, answer.status(), issuer + " " + task + " " + fields);
    if (isAllowed) {
      String path = answer.json(201).get("path").asText();
      Instant expires = Instant.parse(answer.json(201).get("expires").asText());
      passes.add(new Drawn(path, issuer, task, isSignal, isBound, expires));
    }
  }

  private void revoke(Issuer issuer) {
    admin.delete("/v1/tokens/" + issuer.name()).json(200);
    await().until(() -> callers.get(issuer).get("/v1/caller").status() == 401);
    revoked.add(issuer);
  }

  private void use(Drawn pass) {
    boolean isPost = random.nextInt(4) == 0 ? !pass.isSignal() : pass.isSignal();
    String origin = random.nextInt(3) == 0 ? OTHER : SHOP;
    boolean isValid = !revoked.contains(pass.issuer()) && pass.expires().isAfter(Instant.now());
    boolean isGranted = isPost == pass.isSignal() && (!pass.isBound() || origin.equals(SHOP));
    Answer answer =
        isPost
            ? browser.post(pass.path(), pass.path(), "Origin", origin)
            : browser.get(pass.path() + "?wait=0s", "Origin", origin);

    assertEquals(
        !isValid ? 401 : isGranted ? 200 : 403,
        answer.status(),
        "seed %d: %s from %s, %s".formatted(SEED, answer, origin, pass));
    if (isPost && isValid && isGranted) {
      sent.add(pass);
    }
  }
}
