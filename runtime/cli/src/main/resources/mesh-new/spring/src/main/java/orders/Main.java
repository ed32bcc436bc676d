package orders;

import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;

/** An application that runs orders until its process is stopped. */
@SpringBootApplication
public class Main {
  public static void main(String[] args) {
    SpringApplication.run(Main.class, args);
    long pid = ProcessHandle.current().pid();
    System.out.println("Waiting for orders. Crash me with: kill -9 " + pid);
  }
}
