package dev.mesh.http;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import java.net.http.HttpResponse;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ScheduleRoutesTest extends RouteTest {
  private static final String TASK = "\"task\": {\"kind\": \"echo\", \"payload\": \"hi\"}";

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
