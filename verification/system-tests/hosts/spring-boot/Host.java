import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.Behaviors;
import io.tidemark.example.spring.Actors;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.annotation.Bean;

/** A web application that manages its actor system with the class that the guide recommends. */
@EnableAutoConfiguration
public class Host {
  public static void main(String[] args) {
    Guest.run(SpringApplication.run(Host.class).getBean(Actors.class).system().classicSystem());
  }

  @Bean
  Actors actors() {
    return new Actors(ActorSystem.create(Behaviors.empty(), "shop"));
  }
}
