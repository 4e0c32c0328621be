package cinema

import akka.Done
import akka.actor.typed.ActorSystem
import akka.actor.typed.scaladsl.Behaviors
import akka.stream.scaladsl.{Sink, Source}
import cinema.Show._
import io.tidemark.client.TransactionResult
import io.tidemark.recipes.Schedule
import io.tidemark.scaladsl.Consumer.DrainingControl
import io.tidemark.scaladsl._
import io.tidemark.testkit.{MachineTestKit, TidemarkTestKit}
import org.scalatest.BeforeAndAfterAll
import org.scalatest.concurrent.{Eventually, ScalaFutures}
import org.scalatest.matchers.should.Matchers
import org.scalatest.wordspec.AnyWordSpec
import scala.concurrent.duration._
import scala.concurrent.{Future, Promise}
import scala.util.Using

final case class Order(customer: String, seats: List[Int], voucher: Option[Long])

class CinemaSpec extends AnyWordSpec with Matchers with ScalaFutures with Eventually with BeforeAndAfterAll {
  implicit val patience: PatienceConfig = PatienceConfig(timeout = 90.seconds)

  private val kit = TidemarkTestKit.singleNode()
  override def beforeAll(): Unit = kit.start()
  override def afterAll(): Unit = kit.close()

  private implicit def system: ActorSystem[_] = kit.node(1)

  "A show" should {
    "give a seat to one customer" in {
      val hamlet = Machines(system).init(Show.Type).refFor("hamlet")
      val answer: Future[Answer] = hamlet.ask(Hold(7, "Ann"))
      val taken: Source[Set[Int], _] = hamlet.watch(GetTaken)

      answer.futureValue shouldBe Accepted
      hamlet.ask(Pay(7, "Bob")).futureValue shouldBe Rejected("not held")
      hamlet.ask(GetTaken).futureValue shouldBe Set(7)
      taken.runWith(Sink.head).futureValue shouldBe Set(7)
    }

    "keep each paid seat through simulated crashes and snapshots" in {
      MachineTestKit.simulate[Seats](
        Show.Type.asJava,
        random => {
          val (seat, customer) = (random.nextInt(8), s"c${random.nextInt(2)}")
          if (random.nextBoolean()) Hold(seat, customer) else Pay(seat, customer)
        },
        (before, after) => before.taken.filter(_._2.paid).toSet.subsetOf(after.taken.toSet),
        10)
    }

    "find a wrong reply in a simulation" in {
      val holds = MachineTestKit.simulation[Seats](Show.Type.asJava, random => Hold(1, s"c${random.nextInt(2)}"))
      val found = intercept[AssertionError] {
        holds.withReplyRule[Answer, Hold](classOf[Hold], (_, _, reply, _) => reply == Accepted).run()
      }
      found.getMessage should startWith("The rule for replies is false")
    }

    "reject a reply of the wrong type when it is compiled" in {
      assertCompiles("""Show.Type.onCommand[Hold] { (_, _, effect) => effect.reply(Accepted) }""")
      assertTypeError("""Show.Type.onCommand[Hold] { (_, _, effect) => effect.reply("yes") }""")
    }
  }

  "Orders" should {
    "be written, read and committed" in {
      val client = Tidemark(system).client
      val orders = List(Order("Ann", List(7, 8), Some(42)), Order("Bob", Nil, None))
      val out = ProducerSettings(client, Serializer.string, Serializer.json[Order]).withLinger(5.millis)
      client.ensureTopic(NewTopic("orders", partitions = 1, replicationFactor = 1)).futureValue

      val written: Future[Done] =
        Source(orders).map(order => ProducerRecord("orders", order.customer, order)).runWith(Producer.plainSink(out))

      written.futureValue
      val billed = new java.util.concurrent.ConcurrentLinkedQueue[Order]
      def bill(order: Order): Future[Boolean] = Future.successful(billed.add(order))
      implicit val executor: scala.concurrent.ExecutionContext = system.executionContext

      val in = ConsumerSettings(client, Deserializer.string, Deserializer.json[Order]).withGroupId("billing")
      val billing = Consumer
        .committableSource(in, Subscriptions.topics("orders"))
        .mapAsync(8)(message => bill(message.record.value).map(_ => message.committableOffset))
        .toMat(Committer.sink(CommitterSettings(client)))(DrainingControl.apply)
        .run()

      eventually(billed.toArray.toList shouldBe orders)
      billing.drainAndShutdown().futureValue
      client.admin.describeGroup("billing").futureValue.lag shouldBe 0
      client.admin.setGroupOffsets("billing", Map(TopicPartition("orders", 0) -> 1L)).futureValue
      client.admin.describeGroup("billing").futureValue.lag shouldBe 1
    }

    "be copied in transactions, and be looked up in a table" in {
      val client = Tidemark(system).client
      val compacted = Map("cleanup-policy" -> "compact")
      List("new", "paid").foreach(name => client.admin.createTopic(NewTopic(name, 1, 1, compacted)).futureValue)
      val order = Order("Ann", List(7), None)
      val out = ProducerSettings(client, Serializer.string, Serializer.json[Order])
      val in = ConsumerSettings(client, Deserializer.string, Deserializer.json[Order])

      val producer = Producer(out.withTransactionalId("till"))
      producer.transact(_.send(ProducerRecord("new", "Ann", order))).futureValue shouldBe a[TransactionResult.Committed]
      val copier = Transactional
        .source(in.withGroupId("copier"), Subscriptions.topics("new"))
        .map(message => message.produce(ProducerRecord("paid", message.record.key, message.record.value)))
        .toMat(Transactional.sink(out, "copier"))(DrainingControl.apply)
        .run()

      Using.resource(Table(in, "paid"))(table => eventually(table.get("Ann") shouldBe Some(order)))
      copier.drainAndShutdown().futureValue
      producer.close().futureValue
      client.admin.createTopic(NewTopic("paid", 1, 1)).failed.futureValue shouldBe a[TopicException]
    }
  }

  "The recipes" should {
    "store case classes" in {
      val order = Order("Ann", List(7), Some(1))
      val carts = ReplicatedMap[Order](Machines(system), "carts")
      val revision: Future[Option[Long]] = carts.putIfAbsent("Ann", order)

      revision.futureValue shouldBe defined
      carts.putIfAbsent("Ann", order).futureValue shouldBe None
      carts.get("Ann").futureValue.map(_.value) shouldBe Some(order)
    }

    "give a lock to one holder, elect a leader, and run a job" in {
      val lock = Locks(system).acquire("till", 60.seconds)
      lock.granted.futureValue shouldBe lock.token
      Locks(system).tryAcquire("till", 60.seconds).futureValue shouldBe None

      val led, ran = Promise[Long]()
      val election = LeaderElection.start(Locks(system), "till", 60.seconds) { held =>
        led.trySuccess(held.token)
        Behaviors.ignore[String]
      }
      val job = ScheduledJob.start(Locks(system), "clean", Schedule.every(100.millis)) { (_, held) =>
        Future.successful(ran.trySuccess(held.token))
      }
      lock.release().futureValue

      led.future.futureValue should be > lock.token
      ran.future.futureValue should be > 0L
      election.stop().futureValue
      job.stop().futureValue
    }
  }
}
