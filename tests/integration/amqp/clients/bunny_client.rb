# bunny_client.rb URL NAME fill|work: see ../clients_test.py.
require "bunny"

url, name, step = ARGV
connection = Bunny.new(url).tap(&:start)
channel = connection.create_channel
exchange = channel.topic(name, durable: true)
grave = channel.queue("#{name}.dead", durable: true)
queue = channel.queue(name, durable: true, arguments: {"x-dead-letter-exchange" => "", "x-dead-letter-routing-key" => grave.name})
inbox = Thread::Queue.new
if step == "fill"
  queue.bind(exchange, routing_key: "eu.#")
  exchange.on_return { |info, _, body| inbox << "returned #{info.reply_code} #{body}" }
  channel.confirm_select
  %w[eu us.east eu.west eu.north.1].each_with_index do |key, number|
    exchange.publish(key, routing_key: key, mandatory: true, headers: {"n" => number}, correlation_id: "c#{number}")
  end
  puts "confirmed #{channel.wait_for_confirms}", inbox.pop
else
  puts "ready #{queue.message_count}"
  channel.nack(queue.pop(manual_ack: true).first.delivery_tag, false, true)
  channel.prefetch(1)
  queue.subscribe(manual_ack: true) { |*delivery| inbox << delivery }
  3.times do |turn|
    info, properties, body = inbox.pop
    p [body, info.routing_key, properties.headers["n"], properties.correlation_id, info.redelivered]
    turn < 2 ? channel.ack(info.delivery_tag) : channel.reject(info.delivery_tag)
  end
  grave.subscribe { |_, properties, _| inbox << properties.headers["x-death"] }
  p inbox.pop.map { |death| death.values_at("reason", "count", "routing-keys") }
  puts "exists #{connection.queue_exists?("#{name}.missing")}"
end
connection.close
