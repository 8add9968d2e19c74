// go_client URL NAME fill|work: see ../clients_test.py. SSL_CERT_FILE names the authority.
package main

import (
	"fmt"
	"os"

	amqp "github.com/rabbitmq/amqp091-go"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func main() {
	url, name := os.Args[1], os.Args[2]
	connection := must(amqp.Dial(url))
	channel := must(connection.Channel())
	queue := must(channel.QueueDeclare(name, true, false, false, false, amqp.Table{"x-single-active-consumer": true}))
	fmt.Println("ready", queue.Messages, channel.Confirm(false))
	if os.Args[3] == "fill" {
		confirms := channel.NotifyPublish(make(chan amqp.Confirmation, 1))
		for number := 0; number < 3; number++ {
			message := amqp.Publishing{Headers: amqp.Table{"n": number}, Body: []byte(fmt.Sprint("m", number))}
			fmt.Println("confirmed", channel.Publish("", name, true, false, message), <-confirms)
		}
	} else {
		inbox := must(channel.Consume(name, "", false, false, false, false, nil))
		for turn := 0; turn < 3; turn++ {
			delivery := <-inbox
			fmt.Println(string(delivery.Body), delivery.Headers["n"], delivery.Redelivered, delivery.Ack(false))
		}
	}
	for turn := 0; turn < 20; turn++ {
		fmt.Println("closed", must(amqp.Dial(url)).Close())
	}
	fmt.Println("closed", connection.Close())
}
