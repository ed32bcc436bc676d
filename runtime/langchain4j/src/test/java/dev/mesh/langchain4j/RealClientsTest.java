package dev.mesh.langchain4j;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.fasterxml.jackson.core.type.TypeReference;
import com.openai.client.OpenAIClient;
import com.openai.client.okhttp.OpenAIOkHttpClient;
import com.openai.errors.RateLimitException;
import com.openai.models.chat.completions.ChatCompletion;
import com.openai.models.chat.completions.ChatCompletionCreateParams;
import com.sun.net.httpserver.HttpServer;
import dev.mesh.task.failure.FailureEntries;
import dev.mesh.testkit.workflow.WorkflowKit;
import dev.mesh.workflow.Handler;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.TaskHandle;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.postgresql.util.PSQLException;
import org.postgresql.util.ServerErrorMessage;
import org.springframework.jdbc.BadSqlGrammarException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** Plain steps return the answers and throw the errors of real HTTP, database and model clients. */
@Tag("lane2")
class RealClientsTest {
  private static final Kind<String, String> KIND =
      Kind.of("client", String.class, String.class).exact().retries(0);
  private static final JdbcTemplate JDBC =
      new JdbcTemplate(new DriverManagerDataSource("jdbc:h2:mem:"));

  private HttpServer server;

  @BeforeEach
  void startServer() throws IOException {
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.start();
  }

  @AfterEach
  void stopServer() {
    server.stop(0);
  }

  /** Returns a URL with this answer. */
  private String serve(String path, int status, String json) {
    server.createContext(
        path,
        exchange -> {
          exchange.getRequestBody().readAllBytes();
          exchange.getResponseHeaders().add("Retry-After", "7");
          exchange.sendResponseHeaders(status, 0);
          exchange.getResponseBody().write(json.replace('\'', '"').getBytes(UTF_8));
          exchange.close();
        });
    return "http://127.0.0.1:" + server.getAddress().getPort() + path;
  }

  private static void assertResult(String expected, Handler<String, String> handler)
      throws Exception {
    WorkflowKit.bothWays(kit -> {
      kit.workflows().handle(KIND, handler);
      TaskHandle<String> task = kit.workflows().start(KIND.task(""));
      assertEquals(expected, task.result());
      assertEquals(List.of(), task.view().warnings());
    });
  }

  private static <T> void assertArrives(
      TypeReference<T> type, Callable<T> work, Function<T, String> view) throws Exception {
    assertResult(
        view.apply(work.call()),
        (any, steps) -> {
          T answer = steps.step("call", type, work);
          steps.sleep(Duration.ofDays(1));
          return view.apply(answer);
        });
  }

  private static <E extends Exception> void assertCaught(
      Class<E> type, Callable<?> work, Function<E, String> view) throws Exception {
    assertResult(
        view.apply(assertThrows(type, work::call)),
        (any, steps) -> {
          try {
            return steps.step("call", String.class, () -> "" + work.call());
          } catch (Exception e) {
            steps.sleep(Duration.ofDays(1));
            return view.apply(type.cast(e));
          }
        });
  }

  private static ChatCompletion chat(String url) {
    OpenAIClient client =
        OpenAIOkHttpClient.builder().baseUrl(url).apiKey("none").maxRetries(0).build();
    try {
      return client
          .chat()
          .completions()
          .create(ChatCompletionCreateParams.builder().model("m").addUserMessage("hi").build());
    } finally {
      client.close();
    }
  }

  @Test
  void anAnswerOfOpenAiKeepsAFieldThatItsClassLacks() throws Exception {
    String url =
        serve(
            "/chat",
            200,
            "{'id':'c','created':1,'novel':[2.5],'choices':[{'message':{'content':'hi','refusal':null}}]}");
    assertArrives(
        new TypeReference<ChatCompletion>() {}, () -> chat(url), ChatCompletion::toString);
  }

  @Test
  void anErrorOfOpenAiKeepsItsHeadersAndBody() throws Exception {
    for (String body :
        List.of("{'error':{'message':'no','code':'quota'}}", "{'error':'no'}", "<html>")) {
      String url = serve("/" + body.hashCode(), 429, body);
      assertCaught(
          RateLimitException.class,
          () -> chat(url),
          it -> it.code() + " " + it.body() + it.headers().values("retry-after"));
    }
  }

  @Test
  void headersAreFoundInAnyCase() throws Exception {
    HttpRequest request = HttpRequest.newBuilder(URI.create(serve("/", 200, "{}"))).build();
    assertArrives(
        new TypeReference<Map<String, List<String>>>() {},
        () ->
            HttpClient.newHttpClient()
                .send(request, HttpResponse.BodyHandlers.ofString())
                .headers()
                .map(),
        it -> it.get("RETRY-AFTER").get(0));
  }

  @Test
  void aRowKeepsItsLookupAndItsMicroseconds() throws Exception {
    assertArrives(
        new TypeReference<List<Map<String, Object>>>() {},
        () ->
            JDBC.queryForList(
                "select 10.50 as price, timestamp '2027-03-01 10:00:00.123456' as due"),
        it -> it.get(0).get("price") + " " + it.get(0).get("due"));
  }

  @Test
  void anErrorOfADatabaseKeepsItsDetails() throws Exception {
    assertCaught(
        BadSqlGrammarException.class,
        () -> JDBC.queryForList("selec"),
        it -> it.getSql() + it.getSQLException().getSQLState());
    PSQLException duplicate =
        new PSQLException(new ServerErrorMessage("SERROR\0C23505\0Mduplicate\0norders_pkey\0"));
    assertCaught(
        PSQLException.class,
        () -> {
          throw duplicate;
        },
        it -> it.getServerErrorMessage().getConstraint());
    assertFalse(FailureEntries.writeExact(duplicate, it -> it, 4).asUtf8().contains("orders_pkey"));
  }

  /** Has no stack trace, like an exception that Mockito has mocked. */
  static final class Mocked extends RuntimeException {
    @Override
    public StackTraceElement[] getStackTrace() {
      return null;
    }
  }

  @Test
  void aMockedErrorCanBeCaught() throws Exception {
    assertCaught(
        Mocked.class,
        () -> {
          throw new Mocked();
        },
        it -> "caught");
  }
}
