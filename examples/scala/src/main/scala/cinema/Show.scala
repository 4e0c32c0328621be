package cinema

import io.tidemark.scaladsl._
import scala.concurrent.duration._

/** The seats of one show. A held seat becomes free again unless it is paid. */
object Show {
  final case class Booking(customer: String, paid: Boolean)
  final case class Seats(taken: Map[Int, Booking])

  sealed trait Answer
  case object Accepted extends Answer
  final case class Rejected(reason: String) extends Answer

  final case class Hold(seat: Int, customer: String) extends Command[Seats, Answer]
  final case class Pay(seat: Int, customer: String) extends Command[Seats, Answer]
  final case class Expire(seat: Int) extends Command[Seats, Answer]
  case object GetTaken extends Query[Seats, Set[Int]]

  sealed trait Event
  final case class Booked(seat: Int, booking: Booking) extends Event
  final case class Freed(seat: Int) extends Event

  val Type: MachineType[Event, Seats] = MachineType[Event, Seats]("show", Seats(Map.empty))
    .onCommand[Hold] { (seats, hold, effect) =>
      if (seats.taken.contains(hold.seat)) effect.reply(Rejected("taken"))
      else
        effect
          .persist(Booked(hold.seat, Booking(hold.customer, paid = false)))
          .startTimer(s"seat-${hold.seat}", Expire(hold.seat), 15.minutes)
          .thenReply(_ => Accepted)
    }
    .onCommand[Pay] { (seats, pay, effect) =>
      if (!seats.taken.get(pay.seat).contains(Booking(pay.customer, paid = false))) effect.reply(Rejected("not held"))
      else
        effect
          .persist(Booked(pay.seat, Booking(pay.customer, paid = true)))
          .cancelTimer(s"seat-${pay.seat}")
          .thenReply(_ => Accepted)
    }
    .onCommand[Expire] { (_, expire, effect) => effect.persist(Freed(expire.seat)).thenReply(_ => Accepted) }
    .onQuery[GetTaken.type] { (seats, _) => seats.taken.keySet }
    .onEvent[Event] {
      case (seats, Booked(seat, booking)) => Seats(seats.taken + (seat -> booking))
      case (seats, Freed(seat))           => Seats(seats.taken - seat)
    }
    .withPartitions(1)
}
