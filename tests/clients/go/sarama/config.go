package main

import (
	"context"

	"github.com/IBM/sarama"
	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/scram"
	"moldau/tests/clients/steps"
)

func newConfig() *sarama.Config {
	config := sarama.NewConfig()
	if secured, user, password := steps.Login(); secured != nil {
		config.Net.TLS.Enable, config.Net.TLS.Config = true, secured
		config.Net.SASL.Enable, config.Net.SASL.Mechanism = true, sarama.SASLTypeSCRAMSHA512
		config.Net.SASL.User, config.Net.SASL.Password = user, password
		config.Net.SASL.SCRAMClientGeneratorFunc = func() sarama.SCRAMClient { return &scramClient{} }
	}
	return config
}

// scramClient computes the messages of SCRAM, which sarama leaves to the application.
type scramClient struct {
	session sasl.Session
	first   []byte
	done    bool
}

func (c *scramClient) Begin(user, password, _ string) (err error) {
	c.session, c.first, err = scram.Auth{User: user, Pass: password}.AsSha512Mechanism().Authenticate(context.Background(), "")
	return err
}

func (c *scramClient) Step(challenge string) (string, error) {
	if challenge == "" {
		return string(c.first), nil
	}
	done, response, err := c.session.Challenge([]byte(challenge))
	c.done = done
	return string(response), err
}

func (c *scramClient) Done() bool { return c.done }
