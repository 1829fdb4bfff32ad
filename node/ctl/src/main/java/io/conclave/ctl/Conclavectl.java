package io.conclave.ctl;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.conclave.client.DnsCache;
import io.conclave.ctl.connection.TlsWarmUp;
import io.conclave.ctl.operator.Backups;
import io.conclave.ctl.operator.BugReport;
import io.conclave.ctl.operator.Clients;
import io.conclave.ctl.operator.Compare;
import io.conclave.ctl.operator.Doctor;
import io.conclave.ctl.operator.Import;
import io.conclave.ctl.operator.Overruled;
import io.conclave.ctl.operator.RevertMove;
import io.conclave.ctl.operator.Top;
import io.conclave.ctl.process.BriefCommands;
import io.conclave.ctl.process.Console;
import io.conclave.ctl.process.Failure;
import io.conclave.ctl.process.HeapGrowth;
import io.conclave.ctl.process.Words;
import io.conclave.ctl.process.WorkerFailures;
import io.conclave.ctl.syntax.Arguments;
import io.conclave.ctl.syntax.Command;
import io.conclave.ctl.syntax.Completion;
import io.conclave.ctl.syntax.Help;
import io.conclave.ctl.syntax.Option;
import io.conclave.ctl.v2.AuthCommands;
import io.conclave.ctl.v2.KeyCommands;
import io.conclave.ctl.v2.Lock;
import io.conclave.ctl.v2.MemberCommands;
import io.conclave.ctl.v2.WatchCommands;
import io.conclave.ctl.v3.Etcdutl;
import io.conclave.ctl.v3.Root;
import io.conclave.node.flags.BuildVersion;
import io.conclave.node.log.LogbackFile;
import io.conclave.systemd.Priority;
import io.conclave.systemd.Sandbox;
import io.conclave.systemd.StandardStream;
import java.io.BufferedOutputStream;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * The entry point of {@code conclavectl}, the command-line client. Commands that etcdctl 2.3.8 has
 * print the same output and exit with the same status, except that a usage error never exits with
 * 0. The commands of etcdctl 3 are in {@link Root}.
 */
public final class Conclavectl {
  /** The system property in which the launcher passes the {@link Console.Name}. */
  private static final String NAME = "conclavectl.name";

  /** The system property with which the launcher says that the command will probably use TLS. */
  private static final String EXPECTS_TLS = "conclavectl.expects-tls";

  private static final List<String> VERSION = List.of("--version", "-version", "-v", "version");

  private Conclavectl() {}

  /** Runs the command and ends the process with its status. */
  public static void main(String[] arguments) {
    List<String> words = Words.ofProcess(arguments);
    Console console = prepare(words);
    int status = run(words, console);

    if (status == 0 && console.out().checkError()) {
      console.err().println("cannot write the output");
      status = Failure.REFUSED;
    }
    // Halt instead of exit: nothing is left to clean up, and exit is slow.
    Runtime.getRuntime().halt(status);
  }

  /** Sets up this process for a command, and returns its console. */
  public static Console prepare(List<String> words) {
    Locale.setDefault(Locale.ROOT); // other locales format digits differently
    if (Boolean.getBoolean(EXPECTS_TLS)) {
      TlsWarmUp.start();
    } else if (BriefCommands.ARE_ALONE) {
      // The JDK would open the jars of this loader in search of another resolver for host names.
      Thread.currentThread().setContextClassLoader(ClassLoader.getPlatformClassLoader());
    }
    if (!BriefCommands.ARE_ALONE && !ApiChoice.isBrief(words)) {
      DnsCache.shorten(); // takes long, because the JVM searches every jar for a logger
    }
    LogbackFile.selectForCommand();
    var out = new PrintStream(new BufferedOutputStream(new Output()), false, UTF_8);
    var err = new PrintStream(new FileOutputStream(FileDescriptor.err), true, UTF_8);
    WorkerFailures.endProcess(err);
    HeapGrowth.watch();
    return new Console(System.in, out, err, System.getenv())
        .named(Console.Name.valueOf(System.getProperty(NAME, "CONCLAVECTL")));
  }

  /**
   * Standard output that exits the process silently when its pipe is closed, as with {@code |
   * head}.
   */
  private static final class Output extends FileOutputStream {
    private static final int KILLED_BY_SIGPIPE = 141;

    Output() {
      super(FileDescriptor.out);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
      HeapGrowth.check();
      try {
        super.write(bytes, offset, length);
      } catch (IOException failed) {
        if (isPipe()) {
          Runtime.getRuntime().halt(KILLED_BY_SIGPIPE);
        }
        throw failed;
      }
    }

    private static boolean isPipe() throws IOException {
      Path output = Path.of("/dev/fd/1");
      int typeBits = 0170000;
      int fifo = 0010000;
      return Files.exists(output)
          && ((int) Files.getAttribute(output, "unix:mode") & typeBits) == fifo;
    }
  }

  /** Runs a command and returns its exit status, so that the process can continue. */
  public static int run(List<String> words, Console console) {
    try {
      boolean showsOwnVersion =
          console.isOwnName() && words.size() == 1 && VERSION.contains(words.getFirst());
      if (showsOwnVersion && words.getFirst().startsWith("-")) {
        run(Arguments.parse(words), console); // etcdctl 3 has no such flag
      } else if (!words.isEmpty() && words.getFirst().equals(Etcdutl.NAME)) {
        Etcdutl.run(words.subList(1, words.size()), console);
      } else {
        Optional<List<String>> inV3 = ApiChoice.lineOfV3(words, console);
        if (inV3.isPresent()) {
          Root.run(inV3.get(), console, Command::purposes);
        } else {
          run(Arguments.parse(words), console);
        }
      }
      if (showsOwnVersion) {
        console.out().println("conclavectl version " + BuildVersion.conclave());
      }
      return 0;
    } catch (Failure failure) {
      console.out().flush();
      if (!failure.getMessage().isEmpty()) {
        String message = Sandbox.explain(failure.getMessage());
        console.err().println(StandardStream.ERR.format(Priority.ERROR, message));
      }
      return failure.status();
    } finally {
      console.out().flush();
    }
  }

  private static void run(Arguments arguments, Console console) throws Failure {
    if (arguments.is(Option.VERSION)) {
      console.out().println("etcdctl version " + BuildVersion.ETCD);
    } else if (arguments.command().isEmpty() || arguments.is(Option.HELP)) {
      console.out().print(Help.about(arguments.topic()));
    } else {
      arguments.checkFormat();
      run(arguments.command().get(), arguments, console);
    }
  }

  private static void run(Command command, Arguments arguments, Console console) throws Failure {
    switch (command) {
      case GET, LS, SET, MK, UPDATE, RM, MKDIR, SETDIR, UPDATEDIR, RMDIR ->
          new KeyCommands(arguments, console).run(command);
      case WATCH -> new WatchCommands(arguments, console).watch();
      case EXEC_WATCH -> new WatchCommands(arguments, console).exec();
      case CLUSTER_HEALTH -> new MemberCommands(arguments, console).health();
      case MEMBER_LIST -> new MemberCommands(arguments, console).list();
      case MEMBER_ADD -> new MemberCommands(arguments, console).add();
      case MEMBER_REMOVE -> new MemberCommands(arguments, console).remove();
      case MEMBER_UPDATE -> new MemberCommands(arguments, console).update();
      case USER_ADD -> new AuthCommands(arguments, console).addUser();
      case USER_GET -> new AuthCommands(arguments, console).getUser();
      case USER_LIST -> new AuthCommands(arguments, console).listUsers();
      case USER_REMOVE -> new AuthCommands(arguments, console).removeUser();
      case USER_GRANT -> new AuthCommands(arguments, console).changeRoles("grant");
      case USER_REVOKE -> new AuthCommands(arguments, console).changeRoles("revoke");
      case USER_PASSWD -> new AuthCommands(arguments, console).changePassword();
      case ROLE_ADD -> new AuthCommands(arguments, console).addRole();
      case ROLE_GET -> new AuthCommands(arguments, console).getRole();
      case ROLE_LIST -> new AuthCommands(arguments, console).listRoles();
      case ROLE_REMOVE -> new AuthCommands(arguments, console).removeRole();
      case ROLE_GRANT -> new AuthCommands(arguments, console).changePermissions("grant");
      case ROLE_REVOKE -> new AuthCommands(arguments, console).changePermissions("revoke");
      case AUTH_ENABLE -> new AuthCommands(arguments, console).enable();
      case AUTH_DISABLE -> new AuthCommands(arguments, console).disable();
      case BACKUP -> new Backups(arguments, console).run();
      case REVERT_MOVE -> new RevertMove(arguments, console).run();
      case COMPARE -> new Compare(arguments, console).run();
      case IMPORT -> new Import(arguments, console).run();
      case LOCK -> new Lock(arguments, console).run();
      case DISCOVERY_NEW -> new MemberCommands(arguments, console).newDiscovery();
      case TOP -> new Top(arguments, console).run();
      case OVERRULED_LIST -> Overruled.list(arguments, console);
      case OVERRULED_GIVE_UP -> Overruled.giveUp(arguments, console);
      case CLIENT_LIST -> Clients.run(arguments, console);
      case DOCTOR -> new Doctor(arguments, console).run();
      case DEBUG_REPORT -> new BugReport(arguments, console).run();
      case COMPLETION -> {
        String shell = arguments.positional().isEmpty() ? "" : arguments.positional().getFirst();
        console.out().print(Completion.script(shell));
      }
    }
  }
}
