package dev.mesh.http;

import static dev.mesh.testing.Patience.SOON;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.MeshOfOne;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ScheduleRoutesTest extends RouteTest {
  private static final String TASK = "\"task\": {\"kind\": \"echo\", \"payload\": \"hi\"}";

  @TempDir private static Path folder;
  private static MeshOfOne application;

  @BeforeAll
  static void startMesh() {
    application = MeshOfOne.start(folder, "");
    application
        .mesh()
        .ready()
        .toCompletableFuture()
        .orTimeout(SOON.toSeconds(), TimeUnit.SECONDS)
        .join();
  }

  @AfterAll
  static void stopMesh() {
    application.close();
  }

  @BeforeEach
  void serveSchedules() {
    peer.serve(application.mesh().schedules());
  }

  private HttpResponse<String> put(String name, String when) throws Exception {
    return send("PUT", "/v1/schedules/" + name, "{\"when\": \"%s\", %s}".formatted(when, TASK));
  }

  @Test
  void pausesRunsAndResumesASchedule() throws Exception {
    put("report", "@yearly");
    JsonNode paused = json(send("POST", "/v1/schedules/report/pause", ""));
    assertTrue(paused.path("paused").asBoolean() && !paused.has("next"), paused.toString());
    JsonNode task = json(send("POST", "/v1/schedules/report/run", "")).get("task");
    JsonNode resumed = json(send("POST", "/v1/schedules/report/resume", ""));
    assertTrue(resumed.has("next"), resumed.toString());
    assertEquals(task, resumed.at("/runs/0/task"));
    assertEquals("submitted", resumed.at("/runs/0/outcome").asText());
    send("DELETE", "/v1/schedules/report", "");
    assertEquals(404, send("POST", "/v1/schedules/report/run", "").statusCode());
  }

  @Test
  void warnsThatTheIdOfTheTaskIsIgnored() throws Exception {
    String body = "{\"when\": \"@yearly\", \"task\": {\"kind\": \"echo\", \"id\": \"mine\"}}";
    assertEquals(
        "the task's id 'mine' is ignored, because each run gets the id taxes:TIME; leave it out",
        json(send("PUT", "/v1/schedules/taxes", body)).path("warning").asText());
    assertFalse(json(put("taxes", "@yearly")).has("warning"));
    assertEquals(200, send("DELETE", "/v1/schedules/taxes", "").statusCode());
  }

  @Test
  void aPageLinksToTheNextOne() throws Exception {
    put("x1", "@yearly");
    put("x2", "@yearly");
    HttpResponse<String> first = get("/v1/schedules?after=x&limit=1");
    assertEquals(
        Optional.of("</v1/schedules?after=x1&limit=1>; rel=\"next\""),
        first.headers().firstValue("Link"));
    HttpResponse<String> last = get("/v1/schedules?after=x1&limit=1&_=42");
    assertEquals("x2", json(last).at("/0/name").asText());
    assertEquals(Optional.empty(), last.headers().firstValue("Link"));
  }

  @Test
  void aRefusedChangeKeepsTheSchedule() throws Exception {
    put("weekly", "@weekly");
    assertEquals(400, put("weekly", "every 99999999d").statusCode());
    assertEquals("@weekly", json(get("/v1/schedules/weekly")).path("when").asText());
  }

  @Test
  void putsReadsAndRemovesASchedule() throws Exception {
    String body =
        "{\"when\": \"0 3 * * *\", \"zone\": \"Europe/Berlin\", \"overlap\": \"skip\", "
            + TASK
            + "}";
    HttpResponse<String> put = send("PUT", "/v1/schedules/nightly", body);
    assertEquals(200, put.statusCode(), put.body());
    JsonNode read = json(send("GET", "/v1/schedules/nightly", ""));
    assertEquals(json(put).path("next"), read.path("next"));
    assertEquals("skip", read.path("overlap").asText());
    assertEquals("latest", read.path("missed").asText());
    assertEquals("hi", read.path("task").path("payload").asText());
    assertEquals(read, json(send("GET", "/v1/schedules", "")).get(0));
    assertEquals(200, send("DELETE", "/v1/schedules/nightly", "").statusCode());
    assertEquals(404, send("DELETE", "/v1/schedules/nightly", "").statusCode());
    assertEquals(404, send("GET", "/v1/schedules/nightly", "").statusCode());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "{TASK}                                              | 'when' is missing",
        "{\"when\": \"daily\", TASK}                         | is no cron expression like",
        "{\"when\": \"0 3 * * *\"}                           | 'task' is missing",
        "{\"when\": \"every 5m\", \"zone\": \"Moon\", TASK}  | a time zone like Europe/Berlin",
        "{\"when\": \"every 5m\", \"missed\": \"no\", TASK}  | 'missed' must be one of [latest, all, none]",
        "{\"when\": \"every 5m\", \"wen\": \"x\", TASK}      | did you mean 'when'?",
      })
  void refusesAWrongSchedule(String body, String why) throws Exception {
    HttpResponse<String> response = send("PUT", "/v1/schedules/wrong", body.replace("TASK", TASK));
    assertEquals(400, response.statusCode());
    assertTrue(response.body().contains(why), response.body());
  }
}
