package io.conclave.member;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class LentThreadsTest {
  private final ExecutorService journal =
      new LentThreads.Blocking(Thread.ofPlatform().name("journal").factory());
  private final ExecutorService member =
      new LentThreads.Borrower(Thread.ofPlatform().name("member").factory());
  private final BlockingQueue<String> done = new LinkedBlockingQueue<>();

  @AfterEach
  void shutDown() {
    journal.shutdown();
    member.shutdown();
  }

  @Test
  void whatALentThreadGivesRunsThereBeforeItsNextTask() throws Exception {
    journal.execute(() -> {
      journal.execute(() -> note("next sync"));
      member.execute(() -> note("answer"));
      note("sync");
    });
    assertEquals(List.of("sync on journal", "answer on journal", "next sync on journal"), done(3));
  }

  @Test
  void whoeverGoesOnAfterHisTurnLeavesTheLentThread() throws Exception {
    Runnable batch =
        new Runnable() {
          private int turns;

          @Override
          public void run() {
            note("turn " + ++turns);
            if (turns < 3) {
              member.execute(this);
            }
          }
        };
    journal.execute(() -> member.execute(batch));
    assertEquals(List.of("turn 1 on journal", "turn 2 on member", "turn 3 on member"), done(3));
  }

  @Test
  void aSyncNeverRunsOnTheEventLoopThatAsksForIt() throws Exception {
    ExecutorService loop =
        Executors.newSingleThreadExecutor(Thread.ofPlatform().name("loop").factory());
    loop.execute(() -> {
      LentThreads.lend(loop::execute);
      member.execute(() -> {
        note("request");
        journal.execute(() -> note("sync"));
      });
    });
    assertEquals(List.of("request on loop", "sync on journal"), done(2));
    loop.shutdown();
  }

  @Test
  void whoLendsNoThreadWakesTheOtherOne() throws Exception {
    member.execute(() -> note("request"));
    assertEquals(List.of("request on member"), done(1));
  }

  private void note(String what) {
    done.add(what + " on " + Thread.currentThread().getName());
  }

  private List<String> done(int count) throws InterruptedException {
    String[] all = new String[count];
    for (int i = 0; i < count; i++) {
      all[i] = String.valueOf(done.poll(30, TimeUnit.SECONDS));
    }
    return List.of(all);
  }
}
