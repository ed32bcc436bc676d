package dev.mesh.surface;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.protocols.DurationText;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Tries awkward values in every number, duration and time of a request. A value out of range must
 * get 400. Any other value must get neither 400 nor 5xx. The {@link Contract} has the ranges of the
 * numbers.
 *
 * <p>In the tables, {@code #} stands for the value, and {@code |} comes before the body.
 */
final class Ranges {
  private static final List<String> NUMBERS =
      List.of(
          ("-9223372036854775809 -9223372036854775808 -2147483649 -101 -1 0 1.5 2 101 501 1001"
                  + " 1048577 2147483647 2147483648 4294967298 9223372036854775807 9223372036854775808"
                  + " 1e400 -1e400")
              .split(" "));

  private static final List<String> WITH_NUMBER =
      List.of(
          "POST /v1/tasks | {'kind':'range','priority':#}",
          "POST /v1/tasks | {'kind':'range','retries':#}",
          "POST /v1/tasks | {'kind':'echo','limit':{'key':'range','max':#}}",
          "POST /v1/tasks | {'kind':'range','agree':{'of':#,'matching':2}}",
          "POST /v1/tasks | {'kind':'range','agree':{'of':3,'matching':#}}",
          "PUT /v1/limits/{key=unused} | {'max':#}",
          "GET /v1/tasks?limit=#",
          "GET /v1/tasks/{id=ended}/history?from=#",
          "GET /v1/tasks/{id=ended}/stream?after=#",
          "POST /v1/work | {'worker':'w','kinds':['none'],'max':#}",
          "POST /v1/work |"
              + " {'worker':'w','kinds':['none'],'results':[{'id':'ended','token':#,'result':1}]}",
          "POST /v1/tasks/{id=ended}/progress | {'token':#}",
          "POST /v1/tasks/{id=ended}/return | {'token':#}",
          "POST /v1/tasks/{id=ended}/result | {'token':#,'result':1}",
          "GET /v1/tasks/{id=ended}/steps?token=#",
          "GET /v1/tasks/{id=ended}/steps?token=1&from=#",
          "POST /v1/tasks/{id=ended}/steps | {'token':#,'steps':[]}",
          "POST /v1/tasks/{id=ended}/steps |"
              + " {'token':1,'steps':[{'name':'timer:a','timerMillis':#}]}",
          "PUT /v1/schedules/{name=range} | {'when':'0 3 1 1"
              + " *','task':{'kind':'range','priority':#}}",
          "PUT /v1/memory/{namespace=range}/{key=counter}?add=#",
          "GET /v1/memory/{namespace=range}?limit=#",
          "GET /v1/memory/{namespace=range}?usage=true&limit=#",
          "GET /v1/memory/{namespace=range}?since=#",
          "POST /v1/memory/{namespace=range} | {'compare':[{'key':'a','version':#}]}",
          "POST /v1/locks/{name=range#} | {'session':'SESSION','permits':#}",
          "DELETE /v1/locks/{name=range}?session=SESSION&token=#",
          "PUT /v1/quotas/{team=none} | {'requestsPerSecond':#}",
          "POST /v1/decisions | {'body':'b','threshold':#}",
          "GET /v1/events?follow=false&after=#");

  private static final List<String> DURATIONS =
      List.of(
          ("-1s PT-1S 5 1.5s 1e400s 0s PT0.000000001S 30s 11m 25h 31d 365001d 999999999d"
                  + " 9999999999d PT9223372037S PT9223372036854775807S PT9223372036854775808S")
              .split(" "));

  private static final String ENDLESS = "PT9223372036854775807S";

  /**
   * The shortest and the longest duration, and the request. No request has anything to wait for.
   */
  private static final List<String> WITH_DURATION =
      List.of(
          "0s ENDLESS POST /v1/tasks?wait=# | {'id':'ended','kind':'echo','group':'ended'}",
          "0s ENDLESS GET /v1/tasks/{id=ended}?wait=#",
          "0s ENDLESS GET /v1/tasks/{id=ended}/stream?wait=#",
          "0s ENDLESS POST /v1/tasks/{id=ended}/signals/{name=s}?id=r&wait=#",
          "0s 30d POST /v1/tokens/{name=none}/rotate | {'overlap':'#'}",
          "1s 3650d POST /v1/tokens/{name=none}/rotate | {'ttl':'#'}",
          "1s 30d POST /v1/tasks/{id=ended}/passes | {'ttl':'#'}",
          "1s 3650d PUT /v1/kinds/{kind=range}/retention | {'retention':'#'}",
          "1s 3650d POST /v1/work/kinds/{kind=range} | {'retention':'#'}",
          "0s ENDLESS GET /v1/tasks?ids=ended&wait=#",
          "0s ENDLESS GET /v1/groups/{name=ended}?wait=#",
          "0s ENDLESS GET /v1/decisions/{id=none}?wait=#",
          "0s ENDLESS POST /v1/locks/{name=range} | {'session':'SESSION','wait':'#'}",
          "0s ENDLESS POST /v1/work | {'worker':'w','kinds':['range'],'wait':'#'}",
          "1s 1h POST /v1/work | {'worker':'w','kinds':['none'],'lease':'#'}",
          "0s 2000000d POST /v1/tasks | {'kind':'echo','notBefore':'#'}",
          "1s 2000000d POST /v1/tasks | {'kind':'echo','deadline':'#'}",
          "100ms 30d POST /v1/tasks | {'kind':'echo','timeout':'#'}",
          "1ms 30d POST /v1/tasks | {'kind':'echo','backoff':{'first':'#','longest':'#'}}",
          "100ms 1d POST /v1/tasks | {'kind':'echo','limit':{'key':'rate','max':1,'per':'#'}}",
          "100ms 1d PUT /v1/limits/{key=unused} | {'max':1,'per':'#'}",
          "1s 2000000d PUT /v1/schedules/{name=range} | {'when':'every #','task':{'kind':'range'}}",
          "1ms 365000d PUT /v1/memory/{namespace=range}/{key=a}?ttl=#",
          "1ms 365000d POST /v1/memory/{namespace=range} |"
              + " {'write':[{'key':'a','value':1,'ttl':'#'}]}",
          "2s 10m POST /v1/sessions | {'timeout':'#'}",
          "1s 30d POST /v1/decisions | {'body':'b','deadline':'#'}",
          "0s 30d GET /v1/report?timeframe=#",
          "0s 30d GET /v1/history?timeframe=#",
          "2s 10m POST /mcp?lease=# | {'jsonrpc':'2.0','id':1,'method':'ping'}");

  /** Times that no field takes. */
  private static final List<String> TIMES =
      List.of(
          "-1000000000-01-01T00:00:00Z",
          "1969-12-31T23:59:59Z",
          "2030-02-30T00:00:00Z",
          "+10000-01-01T00:00:00Z",
          "+1000000000-12-31T23:59:59Z");

  private static final List<String> WITH_TIME =
      List.of(
          "POST /v1/tasks | {'kind':'echo','notBefore':'#'}",
          "POST /v1/tasks | {'kind':'echo','deadline':'#'}",
          "POST /v1/decisions | {'body':'b','deadline':'#'}",
          "POST /v1/decisions | {'body':'b','deadline':'#','protocol':'gossip'}");

  private final RouteRecorder peer;
  private final String session;
  private final List<String> faults = new ArrayList<>();

  Ranges(RouteRecorder peer) {
    this.peer = peer;
    session =
        peer.call("POST /v1/sessions").json("{'timeout':'10m'}").expect(201).get("id").asText();
    peer.ok("POST /v1/tasks?wait=60s", "{'id':'ended','kind':'echo','group':'ended'}");
    peer.call("POST /v1/tasks")
        .body("application/x-ndjson", "{'kind':'range'}\n".repeat(DURATIONS.size()))
        .expect(200);
  }

  /** Returns the requests that got a wrong answer. */
  List<String> faults() {
    for (String request : WITH_NUMBER) {
      NUMBERS.forEach(it -> check(request, it, isAllowed(request, it)));
    }
    checkOffsets();
    for (String row : WITH_DURATION) {
      String[] parts = row.replace("ENDLESS", ENDLESS).split(" ", 3);
      DURATIONS.forEach(it -> check(parts[2], it, isBetween(it, parts[0], parts[1])));
    }
    for (String request : WITH_TIME) {
      TIMES.forEach(it -> check(request, it, false));
    }
    peer.ok("DELETE /v1/schedules/{name=range}");
    return faults;
  }

  /** Checks the one number whose range the contract cannot know: it ends with the file. */
  private void checkOffsets() {
    JsonNode manifest = peer.call("POST /v1/backups").expect(201);
    String backup = " /v1/backups/{id=%s}".formatted(manifest.get("id").asText());
    JsonNode file = manifest.at("/files/0");
    String request =
        "GET%s?peer=%s&file=%s&offset=#"
            .formatted(backup, file.get("peer").asText(), file.get("name").asText());
    long bytes = file.get("bytes").asLong();
    NUMBERS.forEach(
        it -> check(request, it, isAllowed(request, it) && Long.parseLong(it) <= bytes));
    check(request, Long.toString(bytes), true);
    check(request, Long.toString(bytes + 1), false);
    peer.ok("DELETE" + backup);
  }

  private boolean isAllowed(String request, String value) {
    return call(request, value).faults().isEmpty();
  }

  private static boolean isBetween(String text, String shortest, String longest) {
    Duration min = DurationText.parse(shortest).orElseThrow();
    Duration max = DurationText.parse(longest).orElseThrow();
    return DurationText.parse(text)
        .filter(it -> it.compareTo(min) >= 0 && it.compareTo(max) <= 0)
        .isPresent();
  }

  private void check(String request, String value, boolean isInRange) {
    RouteRecorder.Answer answer = call(request, value).exchange();
    if (answer.status() >= 500 || (answer.status() == 400) == isInRange) {
      faults.add(
          "%s: %d %s"
              .formatted(
                  request.replace("#", value), answer.status(), answer.json().path("message")));
    }
  }

  private RouteRecorder.Call call(String request, String value) {
    String[] parts = request.replace("#", value).replace("SESSION", session).split(" \\| ", 2);
    RouteRecorder.Call call = peer.call(parts[0]);
    return parts.length > 1 ? call.json(parts[1]) : call;
  }
}
