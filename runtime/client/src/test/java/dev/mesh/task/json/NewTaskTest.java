package dev.mesh.task.json;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.task.InvalidTaskException;
import dev.mesh.task.Task;
import dev.mesh.task.json.ForeignFields.TagUse;
import dev.mesh.wire.WireException;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class NewTaskTest {
  private static final Instant NOW = Instant.parse("2026-06-01T00:00:00Z");

  private static ObjectNode json(String fields) throws IOException {
    return (ObjectNode) new ObjectMapper().readTree("{" + fields.replace('\'', '"') + "}");
  }

  private static String refusal(ObjectNode task) {
    ForeignFields.removeOwn(task.put("kind", "echo"), TagUse.REQUIRED, NOW);
    return assertThrows(
            WireException.class, () -> NewTask.parse(task, Instant.EPOCH), task::toString)
        .getMessage();
  }

  @Test
  void hasTheFormOfTheManual() throws IOException {
    String parent = "00-" + "1".repeat(32) + "-" + "2".repeat(16) + "-01";
    Task task =
        Task.of("all")
            .id("t")
            .payload("hi")
            .capabilities(List.of("gpu"))
            .placement(Task.Placement.HASH)
            .agree(3, 2)
            .priority(-3)
            .retries(2)
            .notBefore(Instant.EPOCH)
            .deadline(Instant.ofEpochSecond(9))
            .timeout(Duration.ofSeconds(2))
            .backoff(Duration.ofMillis(5), Duration.ofDays(1))
            .afterAny("a")
            .limit("key", 2, Duration.ofSeconds(1))
            .group("g")
            .notifyUrl(URI.create("https://example.org"))
            .traceparent(parent, "a=b");
    ObjectNode json =
        json(
            """
            'id':'t','kind':'all','payloadBase64':'aGk=','capabilities':['gpu'],'placement':'hash',
            'agree':{'of':3,'matching':2},'priority':-3,'retries':2,'notBefore':'1970-01-01T00:00:00Z',
            'deadline':'1970-01-01T00:00:09Z','timeout':'PT2S','backoff':{'first':'PT0.005S','longest':'PT24H'},
            'afterAny':['a'],'limit':{'key':'key','max':2,'per':'PT1S'},'group':'g',
            'notify':'https://example.org','traceparent':'%s','tracestate':'a=b'\
            """
                .formatted(parent));
    assertEquals(json, NewTask.write(task));
    assertEquals(task, NewTask.parse(json, Instant.now()));
    assertEquals(json("'kind':'echo'"), NewTask.writeWithoutId(Task.of("echo")));
  }

  @Test
  void namesTheRightFieldForARequest() throws IOException {
    Map<String, String> names =
        Map.of(
            "'notBefore'",
                "delay delayMs delay_seconds runAt run_at RUN-AT startAt scheduledAt eta countdown executeAfter not_before",
            "'after'", "dependsOn depends_on dependencies needs waitFor",
            "'deadline'", "ttl expiresAt expires_in",
            "'timeout'", "timeoutMs timeout_seconds timeLimit",
            "'retries'", "maxRetries max_attempts attempts retry retryCount",
            "'backoff'", "retryDelay backoffMs",
            "'limit'", "concurrency rateLimit",
            "'notify'", "callbackUrl webhook notifyUrl",
            "'id'", "idempotencyKey dedupe_id",
            "a schedule", "cron every repeat");
    for (Map.Entry<String, String> right : names.entrySet()) {
      for (String name : right.getValue().split(" ", -1)) {
        ObjectNode task = json("'kind':'echo','%s':5".formatted(name));
        String message =
            assertThrows(WireException.class, () -> NewTask.parse(task, NOW)).getMessage();
        assertTrue(
            message.contains("no field '" + name + "'") && message.contains(right.getKey()),
            message);
      }
    }
  }

  @Test
  void refusesAnOwnFieldOnlyIfTheTaskWouldRunTooEarly() throws IOException {
    for (String field :
        List.of(
            "'delay':'1h'",
            "'delayMs':5",
            "'dependsOn':['a']",
            "'cron':'0 * * * *'",
            "'runAt':'2026-06-01T00:00:01Z'",
            "'start_at':1790000000",
            "'runAt':1790000000000")) {
      assertTrue(refusal(json(field)).contains("a task has no field"), field);
    }
    Map<String, String> hints =
        Map.of(
            "'at':'2030-01-02T03:04:05Z'", "'notBefore'",
            "'scheduledAt':'2026-06-01T01:00:00+02:00'", "'notBefore'",
            "'start_at':1770000000", "'notBefore'",
            "'runAt':1770000000000", "'notBefore'",
            "'attempts':1", "'retries'",
            "'idempotencyKey':'a'", "'id'",
            "'ttl':60", "'deadline'",
            "'requires':['python']", "'after'",
            "'interval':'monthly'", "a schedule");
    for (Map.Entry<String, String> it : hints.entrySet()) {
      ObjectNode task = json(it.getKey());
      String warning = ForeignFields.removeOwn(task, TagUse.IF_VALID, NOW).orElseThrow();
      assertTrue(warning.contains("is ignored") && warning.contains(it.getValue()), warning);
      assertEquals(json(""), task);
    }
  }

  @Test
  void ignoresAnInvalidTenantOrWeightUnlessItIsRequired() throws IOException {
    Map<String, String> rests =
        Map.of(
            "'fairTenant':'Acme Inc.'", "",
            "'fairTenant':'Acme Inc.','fairWeight':2", "",
            "'fairWeight':70", "",
            "'fairTenant':'acme','fairWeight':500", "'fairTenant':'acme'",
            "'fairTenant':'acme','fairWeight':5000000000", "'fairTenant':'acme'");
    for (Map.Entry<String, String> it : rests.entrySet()) {
      ObjectNode task = json(it.getKey());
      assertEquals(Optional.empty(), ForeignFields.removeOwn(task, TagUse.REQUIRED, NOW));
      String warning = ForeignFields.removeOwn(task, TagUse.IF_VALID, NOW).orElseThrow();
      assertTrue(warning.matches("'fair(Tenant|Weight)' is ignored: .*"), warning);
      assertEquals(json(it.getValue()), task);
    }
    ObjectNode valid = json("'fairTenant':'acme','fairWeight':100");
    assertEquals(Optional.empty(), ForeignFields.removeOwn(valid, TagUse.IF_VALID, NOW));
  }

  @Test
  void ignoresFieldsThatAskForNothing() throws IOException {
    ObjectNode task =
        json(
            "'kind':'echo','comment':'x','createdAt':'now','items':[1],'delay':0,'runAt':null,'dependsOn':[]");
    assertTrue(
        ForeignFields.removeOwn(task, TagUse.IF_VALID, NOW)
            .orElseThrow()
            .contains("'comment', 'createdAt'"));
    assertEquals(json("'kind':'echo'"), task);
  }

  @Test
  void warnsOfAnotherShapeOrANearMissOfAFieldThatIsNewerThan03() throws IOException {
    String correct = ", so it is ignored; correct it, or put it into the payload";
    Map<String, String> warnings =
        Map.of(
            "'serialKey':42", "'serialKey' is not a string" + correct,
            "'fairWeight':0.5", "'fairWeight' is not a whole number" + correct,
            "'limits':[{'cpu':2}]",
                "'limits' is not an array of objects with 'key' and 'max'" + correct,
            "'serial_key':'a'",
                "a task has no field 'serial_key', so it is ignored; did you mean 'serialKey'?",
            "'key':'a','tenant':'b'",
                "a task has no field 'key', 'tenant', so it is ignored; did you mean 'serialKey'?");
    for (Map.Entry<String, String> it : warnings.entrySet()) {
      ObjectNode task = json(it.getKey());
      assertEquals(Optional.of(it.getValue()), ForeignFields.removeOwn(task, TagUse.IF_VALID, NOW));
      assertEquals(json(""), task);
    }
  }

  @Test
  void ignoresInvalidTagsUnlessTheyAreRequired() throws IOException {
    Map<String, String> reasons =
        Map.of(
            "'cost centre':'7'",
            "'cost centre' is not the name of a tag",
            "'a':'b','note':''",
            "the value of tag 'note' has 0 characters",
            "'a':'%s'".formatted("x".repeat(201)),
            "the value of tag 'a' has 201 characters",
            IntStream.range(0, 17)
                .mapToObj("'t%d':'x'"::formatted)
                .collect(Collectors.joining(",")),
            "17 tags are more");
    for (Map.Entry<String, String> it : reasons.entrySet()) {
      ObjectNode task = json("'kind':'echo','tags':{%s}".formatted(it.getKey()));
      assertEquals(Optional.empty(), ForeignFields.removeOwn(task, TagUse.REQUIRED, NOW));
      assertThrows(InvalidTaskException.class, () -> NewTask.parse(task, Instant.EPOCH));

      String warning =
          ForeignFields.removeOwn(task.put("comment", 1), TagUse.IF_VALID, NOW).orElseThrow();
      assertTrue(warning.contains(it.getValue()) && warning.contains("'comment'"), warning);
      assertEquals(json("'kind':'echo'"), task);
    }
    assertTrue(refusal(json("'tags':['a']")).contains("'tags'"));
    assertEquals(
        Optional.empty(), ForeignFields.removeOwn(json("'tags':{'a':'b'}"), TagUse.IF_VALID, NOW));
  }

  @Test
  void findsTheIdThatAKeyedTaskWillHave() throws IOException {
    for (String fields :
        List.of("'id':'a'", "'id':'a','serialKey':'k'", "'id':'k~a','serialKey':'k'")) {
      ObjectNode task = json(fields).put("kind", "echo");
      assertEquals(NewTask.parse(task, Instant.EPOCH).id(), NewTask.idOf(task));
    }
  }

  @Test
  void explainsAWrongForm() throws IOException {
    Map<String, String> messages =
        Map.of(
            "'limit':{'key':'a'}",
            "'limit' has no 'max'; add it",
            "'limit':{'key':'a','mx':1}",
            "a limit has no field 'mx'; did you mean 'max'?",
            "'limits':[{'key':'a','max':1,'pre':'1s'}]",
            "a limit has no field 'pre'; did you mean 'per'?",
            "'limit':3",
            "'limit' must be an object like {\"key\":\"github\",\"max\":10,\"per\":\"1s\"}, not 3",
            "'agree':{'of':3}",
            "'agree' must be an object like {\"of\":3,\"matching\":2}, not {\"of\":3}",
            "'placement':'x'",
            "'placement' must be auction, hash or capability, not \"x\"",
            "'after':'a'",
            "'after' must be an array of strings, not \"a\"",
            "'priority':1.5",
            "'priority' must be a whole number, not 1.5");
    for (Map.Entry<String, String> it : messages.entrySet()) {
      assertEquals(it.getValue(), refusal(json(it.getKey())));
    }
  }
}
