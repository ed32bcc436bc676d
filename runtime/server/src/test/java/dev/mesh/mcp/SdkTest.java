package dev.mesh.mcp;

import static dev.mesh.testing.Patience.scaledSeconds;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.failures.Failures;
import io.modelcontextprotocol.modern.JsonRpc;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SdkTest {
  @Test
  void failsTheAnswerIfAnOperatorOverflowsTheStackLater() {
    CompletableFuture<String> result = new CompletableFuture<>();
    CompletionStage<String> answer =
        Sdk.toStage(
            Sdk.fromStage(result)
                .map(it -> {
                  throw new StackOverflowError();
                }));
    result.complete("done");
    ExecutionException failure =
        assertThrows(
            ExecutionException.class,
            () ->
                answer.toCompletableFuture().get(scaledSeconds(30).toSeconds(), TimeUnit.SECONDS));
    assertInstanceOf(StackOverflowError.class, Failures.unwrap(failure));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{'jsonrpc':'2.0','id':1,'method':'m','params':{'a':[1,0.5,1.10,1e400,null,'x']}}",
        "{'jsonrpc':'2.0','id':'a','method':'m','more':true}",
        "{'jsonrpc':'2.0','id':5000000000,'method':'m'}",
        "{'jsonrpc':'2.0','id':null,'method':'m'}",
        "{'jsonrpc':'2.0','id':1.5,'method':'m'}",
        "{'jsonrpc':'2.0','id':1,'method':{}}",
        "{'jsonrpc':'1.0','id':1,'method':'m'}",
        "{'id':1,'method':'m'}",
        "{'jsonrpc':'2.0','method':'m'}",
        "[]",
        "null"
      })
  void readsAParsedMessageAsTheSdkReadsItsText(String quoted) throws Exception {
    String body = quoted.replace('\'', '"');
    assertEquals(
        outcomeOf(() -> JsonRpc.deserializeMessage(Sdk.JSON, body)),
        outcomeOf(() -> Sdk.messageOf(Sdk.JSON.readValue(body, JsonNode.class), body)));
  }

  private static Object outcomeOf(Callable<JsonRpc.JSONRPCMessage> reading) throws Exception {
    try {
      return reading.call();
    } catch (JsonRpc.InvalidMessageException e) {
      return "invalid, with the id " + e.id();
    }
  }
}
