package dev.mesh.cli.run;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.cli.client.CliException;
import dev.mesh.cli.client.Console;
import dev.mesh.task.TaskView;
import dev.mesh.wire.Wire;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class JobLogTest {
  private static final String HEADER =
      "Seq\tHost\tStarttime\tJobRuntime\tSend\tReceive\tExitval\tSignal\tCommand\n";

  @TempDir private Path folder;

  private static String line(int number) {
    return number + "\tb\t1798302879.570\t     1.500\t0\t0\t0\t0\ttrue\n";
  }

  @Test
  void resumesAfterALineThatWasCut() throws Exception {
    String whole = HEADER + line(3) + line(1) + "rest of a command\n" + line(6) + line(2) + line(3);
    Path file = Files.writeString(folder.resolve("log"), whole + "4\tb\t17");
    String task =
        """
        {"status":"completed","peer":"b","history":[
          {"status":"running","time":"2026-12-26T16:34:39.570Z"},
          {"status":"completed","time":"2026-12-26T16:34:41.070Z"}]}\
        """;
    try (JobLog log = new JobLog(file.toString(), true)) {
      assertEquals(
          List.of(1L, 2L, 3L, 6L), LongStream.range(0, 9).filter(log::has).boxed().toList());
      log.open();
      log.write(4, "true", Wire.read(Console.MAPPER.readTree(task), TaskView.class), 0);
    }
    assertEquals(whole + line(4), Files.readString(file));
  }

  @Test
  void doesNotResumeFromAnotherKindOfFile() throws Exception {
    for (String text : List.of("notes\n", "notes")) {
      Path file = Files.writeString(folder.resolve("notes"), text);
      assertThrows(CliException.class, () -> new JobLog(file.toString(), true));
    }
  }

  @Test
  void goesOnInTheEncodingThatAnEditorHasLeft() throws Exception {
    String task = "{\"status\":\"completed\",\"peer\":\"b\",\"history\":[]}";
    for (String name : List.of("UTF-8", "UTF-16LE", "UTF-16BE")) {
      Charset charset = Charset.forName(name);
      String whole = "\uFEFF" + (HEADER + line(2)).replace("\n", "\r\n");
      Path file = Files.writeString(folder.resolve("log"), whole + "4\tb", charset);
      try (JobLog log = new JobLog(file.toString(), true)) {
        assertEquals(List.of(2L), LongStream.range(0, 9).filter(log::has).boxed().toList());
        log.open();
        log.write(5, "süß", Wire.read(Console.MAPPER.readTree(task), TaskView.class), 0);
      }
      String text = Files.readString(file, charset);
      assertTrue(text.startsWith(whole + "5\tb\t") && text.endsWith("\tsüß\n"), text);
    }
  }
}
