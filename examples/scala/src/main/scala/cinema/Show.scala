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
    .onCommand[Hold](hold)
    .onCommand[Pay](pay)
    .onCommand[Expire] { (_, expire, effects) => effects.persist(Freed(expire.seat)).thenReply(_ => Accepted) }
    .onQuery[GetTaken.type] { (seats, _) => seats.taken.keySet }
    .onEvent[Event] {
      case (seats, Booked(seat, booking)) => Seats(seats.taken + (seat -> booking))
      case (seats, Freed(seat))           => Seats(seats.taken - seat)
    }
    .withPartitions(1)

  private def hold(seats: Seats, command: Hold, effects: Effects[Event, Seats]): Effect[Event, Seats, Answer] =
    if (seats.taken.contains(command.seat)) effects.reply(Rejected("taken"))
    else
      effects
        .persist(Booked(command.seat, Booking(command.customer, paid = false)))
        .startTimer(s"seat-${command.seat}", Expire(command.seat), 15.minutes)
        .thenReply(_ => Accepted)

  private def pay(seats: Seats, command: Pay, effects: Effects[Event, Seats]): Effect[Event, Seats, Answer] =
    if (seats.taken.get(command.seat).contains(Booking(command.customer, paid = false)))
      effects
        .persist(Booked(command.seat, Booking(command.customer, paid = true)))
        .cancelTimer(s"seat-${command.seat}")
        .thenReply(_ => Accepted)
    else effects.reply(Rejected("not held"))
}
