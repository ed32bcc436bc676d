package dev.mesh.task.replay.history;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.history.Started;
import dev.mesh.task.Task;
import dev.mesh.task.replay.host.StepRequest;
import java.util.zip.CRC32;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;

class ChildChecksTest {
  private static Task task(String json) {
    return Task.of("pay").payload(Bytes.utf8(json.replace('\'', '"')));
  }

  private static boolean matches(String json, String check) {
    return ChildChecks.matches(
        new StepRequest.Child("run:1", ChildChecks.ofContent(task(json)), false, task(json)),
        new Started.Child("t:1", check, false));
  }

  /** Returns the check that an earlier build has stored for JSON with sorted fields. */
  private static String earlierCheck(String json) {
    CRC32 first = new CRC32();
    CRC32C second = new CRC32C();
    first.update(task(json).payload().toArray());
    second.update(task(json).payload().toArray());
    return "pay/%08x%08x".formatted(first.getValue(), second.getValue());
  }

  @Test
  void aNewFieldWithoutAValueIsTheSamePayload() {
    String check = ChildChecks.ofContent(task("{'id':'a','lines':[{'n':1}]}"));
    assertTrue(matches("{'lines':[{'n':1,'gift':false}],'id':'a','code':null,'off':0}", check));
    assertFalse(matches("{'id':'a','lines':[{'n':1}],'code':'SALE'}", check));
    assertFalse(matches("{'id':'a','lines':[{'n':0}]}", check));
  }

  @Test
  void matchesTheChecksOfEarlierBuilds() {
    String check =
        earlierCheck("{'at':[1798846200.500000000],'n':1.10,'no':null,'text':'2027-01-02T00:30Z'}");
    String now = "{'text':'2027-01-02T00:30Z','no':null,'n':1.10,'at':['%s+01:00[Europe/Berlin]']}";
    assertTrue(matches(now.formatted("2027-01-02T00:30:00.5"), check));
    assertFalse(matches(now.formatted("2027-01-02T00:31:00.5"), check));
    assertTrue(matches("{'n':0}", earlierCheck("{'n':0}")));
    assertTrue(matches("no JSON", earlierCheck("no JSON")));
    assertTrue(matches("", earlierCheck("")));
  }
}
